// The page beside a bucket, a ZooKeeper member, a partition and full disks (scenes.py).

import { data, expect, order, press, test } from '../stage.js';

test.afterEach(() => order('end_scene'));

async function save(page, text) {
    await press(page, 'Edit');
    await page.getByRole('textbox', { name: 'Data of' }).fill(text);
    for (const button of ['Review', 'Save']) await press(page, button);
}

test('a delete is undone from an archive in a bucket', async ({ at }) => {
    const page = await at('tree/kept', await order('with_bucket'));
    await press(page, 'Delete');
    await expect(page.getByRole('dialog')).toContainText('You can undo this.');
    await press(page.getByRole('dialog'), 'Delete');
    await press(page, 'Undo');
    await page.getByRole('treeitem', { name: 'kept' }).click();
    await expect(data(page)).toContainText('in the bucket');
});

test('what a ZooKeeper member does not report is unknown, and not healthy or empty', async ({ at }) => {
    const { pages } = await order('with_ensemble', { zookeeper: true });
    const page = await at('overview', { url: pages[1] });
    const row = page.getByRole('region', { name: 'Members' }).getByRole('row', { name: 'server 2' });
    await expect(row.locator('[data-title=Role]')).toHaveText(/leader|follower/);
    await expect(row.locator('[data-title=Disk]')).toHaveText('unknown');
    for (const view of ['sessions', 'watches', 'limits', 'credentials']) {
        await page.locator(`nav [data-view=${view}]`).click();
        await expect(page.getByRole('note')).toContainText(/server 2: .*ZooKeeper/);
    }
});

test('a member that is cut off marks its data as stale, and saves nothing until it is back', async ({ at }) => {
    const { pages, followers } = await order('with_ensemble');
    const page = await at('tree', { url: pages[followers[0]] });
    await expect(page.locator('.health')).toContainText('all 3 servers serve');
    await order('isolate', { number: followers[0] });
    await expect(page.locator('.health .stale')).toBeVisible();
    await save(page, 'cut off');
    await expect(data(page).getByRole('alert')).toBeVisible();
    await order('mend');
    await expect(page.locator('.health .stale')).toBeHidden();
    await press(page, 'Save');
    await expect(page.getByText('Saved /')).toBeVisible();
});

test('with full disks a save fails, keeps its text, and the page names the cause', async ({ at }) => {
    const { pages, leader } = await order('with_ensemble');
    const page = await at('tree', { url: pages[leader] });
    await expect(page.locator('.health')).toContainText('all 3 servers serve');
    await order('fill_disks');
    await save(page, 'no room');
    await expect(data(page).getByRole('alert')).toBeVisible();
    await expect(page.locator('.health')).toContainText(/disk|quorum/);
    await expect(page.getByRole('button', { name: 'Drafts: 1' })).toBeVisible();
    await order('mend');
});
