// A view that refreshes changes its figures, and nothing that the user is doing.

import { expect, order, test } from '../stage.js';

test('a session’s figures change, while the focus and a click stay', async ({ at }) => {
    const { session } = await order('contend', { path: '/refresh/lock', name: 'busy' });
    const page = await at(`session/${session}`);
    const received = page.locator('dt:text-is("received") + dd');
    await expect(received).toHaveText(/^\d{1,2}$/);
    const link = page.getByRole('region', { name: 'Locks (1)' }).getByRole('link');
    await link.hover();
    await page.mouse.down();
    await order('list_often', { name: 'busy' });
    await expect(received).toHaveText(/^5\d\d$/);
    await expect(link).toBeFocused();
    await page.mouse.up();
    await expect(page).toHaveURL(/#\/locks/);
    await order('leave', { name: 'busy' });
});

test('the focus stays in a lock and in a table while they gain entries', async ({ at, page }) => {
    const { session } = await order('contend', { path: '/refresh/held', name: 'holder' });
    for (const [view, name] of [['locks', 'second'], ['sessions', 'third']]) {
        await at(view);
        const link = page.getByRole('link', { name: session, exact: true });
        await link.focus();
        await order('contend', { path: '/refresh/held', name });
        await expect(page.locator('main')).toContainText(name);
        await expect(link).toBeFocused();
    }
    for (const name of ['holder', 'second', 'third']) await order('leave', { name });
});

test('a filter is there again after going back', async ({ at, page }) => {
    const { session } = await order('connect', { name: 'filtered' });
    for (const [view, label, text, row] of [
        ['sessions', 'Filter', 'filtered', session],
        ['tree/app/workers', 'Filter the children', 'r-0123', 'worker-0123'],
    ]) {
        await at(view);
        const filter = page.getByLabel(label, { exact: true });
        const rows = page.locator('main table:not(.acl) tbody tr');
        await filter.fill(text);
        await expect(rows).toHaveCount(1);
        await rows.getByRole('link', { name: row }).click();
        await expect(filter).toBeHidden();
        await page.goBack();
        await expect(filter).toHaveValue(text);
        await expect(rows).toHaveCount(1);
    }
    await order('leave', { name: 'filtered' });
});
