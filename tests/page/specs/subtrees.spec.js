// Large lists, and several nodes at once.

import { readFile } from 'node:fs/promises';

import { data, expect, keep, order, press, row, test } from '../stage.js';

const names = (page) => page.getByRole('table', { name: 'Children' }).locator('a.name');
const exists = (path) => order('get', { path }).then(Boolean, () => false);

test('the server sorts and filters children, and paths are completed and searched', async ({ at }) => {
    for (const name of ['pear', 'Banana', 'apple']) await order('set', { path: `/sorted/${name}`, data: name });
    const page = await at('tree/sorted/apple');
    await expect(page.locator('[data-path^="/sorted/"] .name')).toHaveText(['apple', 'Banana', 'pear']);

    const search = page.getByLabel('Search nodes, or go to a path');
    await search.fill('/app/wo');
    await expect(page.locator('.search option')).toHaveAttribute('value', '/app/workers/');
    await search.press('Tab');
    await expect(search).toHaveValue('/app/workers/');
    await search.press('Enter');
    await expect(names(page)).toHaveCount(100);
    await page.getByRole('button', { name: /^Name/ }).click();
    await expect(names(page).first()).toHaveText('worker-0249');
    await page.getByLabel('Filter the children').fill('r-012');
    await expect(page.getByText('10 of 250 match')).toBeVisible();
    await expect(names(page).first()).toHaveText('worker-0129');

    for (const text of ['sorted/ban', 'sorted/b*', '/*/Banana']) {
        await search.fill(text);
        await search.press('Enter');
        await expect(page.getByRole('searchbox', { name: 'Pattern' })).toHaveValue(text);
        await expect(page.getByRole('table', { name: 'Search results' }).locator('a')).toHaveText(['/sorted/Banana']);
    }
});

test('selected nodes are exported, deleted and imported again', async ({ at }) => {
    for (const name of ['a/deep', 'b', 'c']) await order('set', { path: `/picked/${name}`, data: name });
    const page = await at('tree/picked');
    const dialog = page.getByRole('dialog');
    await page.getByLabel('Select all that are shown').check();
    await page.getByLabel('Select c').uncheck();
    const [download] = await Promise.all([page.waitForEvent('download'), press(page, 'Export selected')]);
    await press(page, 'Delete selected');
    await dialog.getByRole('textbox').fill('delete');
    await keep(page, 'selected');
    await press(dialog, 'Delete all');
    await expect(names(page)).toHaveText(['c']);

    await press(page, 'Import');
    const buffer = await readFile(await download.path());
    await dialog.getByLabel('File').setInputFiles({ name: 'picked.ndjson', mimeType: 'text/plain', buffer });
    await dialog.getByLabel('Target path').fill('/picked');
    await press(dialog, 'Import');
    await expect(dialog).toContainText('/picked: the node already exists; nothing was changed');
    await dialog.getByLabel('If a node exists').selectOption('skip');
    await press(dialog, 'Import');
    await expect(page.getByText('Imported 3 nodes to /picked; left out: 1 existing')).toBeVisible();
    await expect(names(page)).toHaveText(['a', 'b', 'c']);
    expect((await order('get', { path: '/picked/a/deep' })).data).toBe('a/deep');
});

test('/zookeeper-old is copied, moved and deleted like any node', async ({ at }) => {
    await order('set', { path: '/zookeeper-old', data: 'old' });
    const page = await at('tree/zookeeper-old');
    const dialog = page.getByRole('dialog');
    await press(page, 'Copy');
    await press(dialog, 'Copy');
    await expect(page).toHaveURL(/zookeeper-old-copy$/);
    await expect(page.locator('.path .here')).toHaveText('zookeeper-old-copy');
    await press(page, 'Move');
    await dialog.getByLabel('Target path').fill('/zookeeper2');
    await press(dialog, 'Move');
    await expect(page.locator('.path .here')).toHaveText('zookeeper2');
    await expect(data(page)).toContainText('old');
    await press(page, 'Delete');
    await press(dialog, 'Delete');
    await expect(page).toHaveURL(/#\/tree$/);
    expect(await Promise.all(['/zookeeper-old', '/zookeeper-old-copy', '/zookeeper2'].map(exists))).toEqual([
        true,
        false,
        false,
    ]);
    await row(page, '/zookeeper').click();
    await expect(names(page).first()).toHaveText('config');
    await expect(page.getByRole('button', { name: /^(Delete|Move|Import)$/ })).toHaveCount(0);
});

test('direction marks and control characters are shown, and rows on a phone suit a finger', async ({ at, page }) => {
    await order('set', { path: '/marks/a\u202egpj.exe', data: '{"admin":"\u2066no\u2069\u009b"}' });
    await page.setViewportSize({ width: 390, height: 844 });
    await at(`tree/marks/${encodeURIComponent('a\u202egpj.exe')}`);
    await expect(data(page)).toContainText('"<U+2066>no<U+2069><U+009B>"');
    await page.keyboard.press('u');
    await expect(names(page)).toHaveText(['a<U+202E>gpj.exe']);
    expect(await page.locator('body').textContent()).not.toContain('\u202e');
    for (const one of [row(page, '/marks'), names(page), page.getByRole('button', { name: 'Changes' })])
        expect((await one.boundingBox()).height).toBeGreaterThanOrEqual(38);
});
