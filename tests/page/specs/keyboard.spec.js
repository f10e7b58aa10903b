import { data, expect, keep, row, test } from '../stage.js';

test('the tree is walked with the arrow keys', async ({ at }) => {
    const page = await at('tree');
    await expect(row(page, '/app')).toBeVisible();
    await expect(row(page, '/')).toBeFocused();
    for (
        let step = 0;
        step < 20 && !(await row(page, '/app').evaluate((one) => one === document.activeElement));
        ++step
    ) {
        await page.keyboard.press('ArrowDown');
    }
    await expect(row(page, '/app')).toBeFocused();
    await page.keyboard.press('ArrowRight');
    await expect(row(page, '/app')).toHaveAttribute('aria-expanded', 'true');
    await expect(row(page, '/app/config')).toBeVisible();
    await page.keyboard.press('ArrowRight');
    const first = await page.evaluate(() => document.activeElement.dataset.path);
    expect(first).toMatch(/^\/app\/[^/]+$/);
    await page.keyboard.press('Enter');
    await expect(page).toHaveURL((url) => decodeURIComponent(url.hash) === `#/tree${first}`);
    await page.keyboard.press('ArrowLeft');
    await expect(row(page, '/app')).toBeFocused();
    await page.keyboard.press('ArrowLeft');
    await expect(row(page, '/app')).toHaveAttribute('aria-expanded', 'false');
    await page.keyboard.press('End');
    await page.keyboard.press('Home');
    await expect(row(page, '/')).toBeFocused();
});

/// A busy browser handles keys before other queued events. These keys come in one task, so that it always does.
const pressAtOnce = (page, keys) =>
    page.evaluate(async (pressed) => {
        const changed = new Promise((resolve) => addEventListener('hashchange', resolve, { once: true }));
        for (const key of pressed) {
            document.activeElement.dispatchEvent(new KeyboardEvent('keydown', { key, bubbles: true }));
        }
        await changed;
    }, keys);

test('a key acts on what the key before it has opened, also in a busy browser', async ({ at }) => {
    const page = await at('tree/app/config');
    await expect(row(page, '/app/config')).toBeFocused();
    await row(page, '/app/flags').focus();
    await pressAtOnce(page, ['Enter', 'ArrowLeft', 'ArrowLeft']);
    await expect(data(page)).toContainText('rollout');
    await expect(row(page, '/app')).toHaveAttribute('aria-expanded', 'false');
    await expect(row(page, '/app')).toBeFocused();
    await pressAtOnce(page, ['u', 'u']);
    await expect(row(page, '/')).toHaveAttribute('aria-selected', 'true');
    await page.goBack();
    await expect(row(page, '/app')).toHaveAttribute('aria-selected', 'true');
    await page.goBack();
    await expect(data(page)).toContainText('rollout');
});

test('g and a letter go to each view, and ? lists the keys', async ({ at }) => {
    const page = await at('tree/app/flags');
    await expect(data(page)).toContainText('rollout');
    await page.keyboard.press('?');
    await expect(page.getByRole('dialog', { name: 'Keyboard' })).toBeVisible();
    await keep(page, 'keyboard');
    await page.keyboard.press('Escape');
    await expect(page.getByRole('dialog')).toHaveCount(0);
    await page.clock.setFixedTime(Date.now()); // so that the letter is never too late
    const views = {
        v: 'overview',
        s: 'sessions',
        w: 'watches',
        l: 'locks',
        e: 'ensemble',
        c: 'charts',
        i: 'limits',
        a: 'audit',
        o: 'settings',
        t: 'tree',
    };
    for (const [key, view] of Object.entries(views)) {
        await page.keyboard.press('g');
        await page.keyboard.press(key);
        await expect(page).toHaveURL(new RegExp(`#/${view}$`));
        await expect(page.locator(`nav a[data-view=${view}]`)).toHaveAttribute('aria-current', 'page');
    }
});

test('a node is edited and left without a mouse', async ({ at }) => {
    const page = await at('tree/app/flags');
    await expect(data(page)).toContainText('rollout');
    await page.keyboard.press('e');
    const editor = page.getByRole('textbox', { name: 'Data of /app/flags' });
    await expect(editor).toBeFocused();
    await page.keyboard.type('g s / ?'); // letters for the text, not for the page
    await expect(page).toHaveURL(/#\/tree\/app\/flags$/);
    await page.keyboard.press('Control+s');
    await expect(page.getByRole('region', { name: 'Your change' })).toBeVisible();
    await page.getByRole('button', { name: 'Continue editing' }).click();
    await page.getByRole('button', { name: 'Cancel' }).click();
    await expect(editor).toHaveCount(0);
    await page.keyboard.press('u');
    await expect(page).toHaveURL(/#\/tree\/app$/);
});

test('the editor opens while the node still loads, and early text runs no shortcut', async ({ at, page }) => {
    let answer;
    const answered = new Promise((resolve) => (answer = resolve));
    await page.route('**/api/v1/tree/app/flags?*', (route) => answered.then(() => route.continue()));
    await at('tree/app/flags');
    await expect(page.getByText('Reading the node')).toBeVisible();
    await page.keyboard.press('e');
    await expect(page.getByText('Reading the data')).toBeVisible();
    await page.keyboard.press('Escape');
    await expect(page.getByText('Reading the data')).toHaveCount(0);
    await page.keyboard.type('eun?');
    answer();
    await expect(page.getByRole('textbox', { name: 'Data of /app/flags' })).toBeFocused();
    await expect(page).toHaveURL(/#\/tree\/app\/flags$/);
    await expect(page.getByRole('dialog')).toHaveCount(0);
});

test('text that is typed while a node loads runs no shortcut', async ({ at, page }) => {
    let answer;
    const answered = new Promise((resolve) => (answer = resolve));
    await page.route('**/api/v1/tree/app/flags?*', (route) => answered.then(() => route.continue()));
    await at('tree/app/flags');
    await expect(page.getByText('Reading the node')).toBeVisible();
    await page.keyboard.type('unused_flags=yes?');
    answer();
    await expect(page).toHaveURL(/#\/tree\/app\/flags$/);
    await expect(data(page)).toContainText('rollout');
    await expect(page.locator('dialog, .editor, .note')).toHaveCount(0);
    await page.keyboard.press('u');
    await expect(page).toHaveURL(/#\/tree\/app$/);
});

test('a form keeps the focus when it is applied, and Escape leaves its field', async ({ at }) => {
    const page = await at('search');
    const pattern = page.getByLabel('Pattern');
    await expect(pattern).toBeFocused();
    await page.keyboard.type('fla\ngs\n');
    await expect(page).toHaveURL(/q=flags&/);
    await expect(pattern).toBeFocused();
    await page.keyboard.press('Escape');
    await expect(pattern).not.toBeFocused();
    await page.getByLabel('Match').focus();
    await page.keyboard.press('ArrowDown');
    await expect(page).not.toHaveURL(/match=substring/);
    await expect(page.getByLabel('Match')).toBeFocused();
});

test('the tree gets the focus after a jump to a path, and Back closes a dialog', async ({ at }) => {
    const page = await at('tree');
    await expect(row(page, '/')).toBeFocused();
    const children = await row(page, '/app').getAttribute('aria-setsize');
    await expect(row(page, '/')).toHaveAttribute('aria-label', `/, persistent, ${children} children`);
    await page.keyboard.type('//app/flags\n');
    await expect(row(page, '/app/flags')).toBeFocused();
    await expect(data(page)).toContainText('rollout');
    await page.keyboard.press('n');
    await expect(page.getByRole('dialog')).toBeVisible();
    await page.goBack();
    await expect(page.getByRole('dialog')).toHaveCount(0);
});
