import { data, expect, keep, order, test } from '../stage.js';

test('the history of a node shows its changes as text, and brings it back', async ({ at }) => {
    await order('set', { path: '/past/node', data: '<b>good</b>' });
    await order('set', { path: '/past/node', data: 'bad' });
    const page = await at('tree/past/node');
    await page.getByRole('button', { name: 'Changes', exact: true }).click();
    await expect(page.getByRole('table', { name: 'Changes' })).toContainText('setData');
    const revert = page.getByRole('button', { name: 'Revert' });
    await expect(revert).toBeDisabled();
    await page.getByRole('button', { name: 'Before this' }).first().click();
    await page.getByText('gets its former data').click();
    await expect(page.locator('dialog tr.new .line')).toHaveText(['<b>good</b>']);
    await keep(page, 'history');
    await revert.click();
    await expect(data(page)).toContainText('<b>good</b>');
});

test('a recursive delete can be undone at once, and is one entry in the history', async ({ at }) => {
    for (const name of ['a/deep', 'b']) await order('set', { path: `/past/razed/${name}`, data: name });
    const page = await at('tree/past/razed');
    const button = (name) => page.getByRole('button', { name, exact: true });
    const confirmAndUndo = async (typed, what) => {
        await page.getByRole('dialog').getByRole('textbox').fill(typed);
        await button('Delete all').click();
        await expect(button('Undo')).toBeVisible();
        await expect(order('get', { path: '/past/razed/a' })).rejects.toThrow('NoNode');
        await keep(page, what);
        await button('Undo').click();
        await expect(button('Undo')).toHaveCount(0);
        for (const name of ['a/deep', 'b']) expect((await order('get', { path: `/past/razed/${name}` })).data).toBe(name);
    };
    await expect(page.getByLabel('Select b')).toBeVisible();
    await page.getByLabel('Select all that are shown').check();
    await button('Delete selected').click();
    await confirmAndUndo('delete', 'undo-selected');
    await page.reload();
    await button('Delete').click();
    await confirmAndUndo('razed', 'undo');
    await button('Changes').click();
    const deletes = page.getByRole('table', { name: 'Changes' }).getByRole('cell', { name: /^delete/ });
    await expect(deletes).toHaveText(['delete, 4 nodes', 'delete', 'delete, 2 nodes']);
});

/// Deletes the node that is shown, after the dialog has said `outlook`.
async function deleteShown(page, outlook) {
    await page.getByRole('button', { name: 'Delete', exact: true }).click();
    const dialog = page.getByRole('dialog');
    await expect(dialog).toContainText(outlook);
    await keep(page, 'delete');
    await dialog.getByRole('button', { name: 'Delete', exact: true }).click();
    await expect(page.getByText(/^Deleted /)).toBeVisible();
}
const undoButton = (page) => page.getByRole('button', { name: 'Undo' });

test('the undo that the delete dialog promises works', async ({ at }) => {
    await order('set', { path: '/past/precious', data: 'kept' });
    const page = await at('tree/past/precious');
    await deleteShown(page, 'You can undo this.');
    await undoButton(page).click();
    await expect(page.getByText('Restored /past/precious')).toBeVisible();
    expect((await order('get', { path: '/past/precious' })).data).toBe('kept');
});

test('the delete of an ephemeral node is final', async ({ at }) => {
    await order('contend', { path: '/past/lock', name: 'fleeting' });
    const page = await at('locks?below=/past/lock');
    await page.getByRole('link', { name: 'fleeting' }).click();
    await deleteShown(page, /is final.*ephemeral/);
    await expect(undoButton(page)).toHaveCount(0);
    await order('leave', { name: 'fleeting' });
});

test('a delete is final where nobody may create the node again', async ({ at }) => {
    await order('create', { nodes: { '/past/closed/node': '' } });
    await order('permit', { path: '/past/closed', perms: 'drwa' });
    await order('set', { path: '/past/closed/node', data: 'last' });
    const page = await at('tree/past/closed/node');
    await deleteShown(page, /is final.*ACL of \/past\/closed/);
    await expect(undoButton(page)).toHaveCount(0);
});

test('a recursive delete is final if an ACL further down forbids creating', async ({ at }) => {
    await order('create', { nodes: { '/past/deep/closed/node': '' } });
    await order('permit', { path: '/past/deep/closed', perms: 'rd' });
    await order('set', { path: '/past/deep', data: 'last' });
    const page = await at('tree/past/deep');
    await page.getByRole('button', { name: 'Delete', exact: true }).click();
    await expect(page.getByRole('dialog')).toContainText(/is final.*ACL of \/past\/deep\/closed/);
});

test('a delete is final only while a hard quota is exceeded', async ({ at }) => {
    const quota = '/zookeeper/quota/past/full';
    const limits = { [`${quota}/zookeeper_limits`]: 'count=-1,bytes=-1=;countHardLimit=2', [`${quota}/zookeeper_stats`]: '' };
    await order('create', { nodes: { '/past/full/a': '', '/past/full/b': 'second', ...limits } });
    await deleteShown(await at('tree/past/full/a'), /is final.*\/past\/full exceeds its hard quota/);
    const page = await at('tree/past/full/b');
    await page.reload();
    await deleteShown(page, 'You can undo this.');
});

test('without an archive, once the log is purged, recent changes are listed and a delete is final', async ({ at }) => {
    const page = await at('tree/traffic', await order('standalone', { purged: true }));
    await page.getByRole('button', { name: 'Changes', exact: true }).click();
    await expect(page.getByRole('table', { name: 'Changes' })).toContainText('setData');
    await expect(page.getByRole('dialog')).toContainText('where the server’s log begins');
    await page.keyboard.press('Escape');
    await deleteShown(page, /is final.*set zabd\.archive\.directory/);
    await expect(undoButton(page)).toHaveCount(0);
});

test.describe('in another zone than the server', () => {
    test.use({ timezoneId: 'Asia/Kathmandu' });

    test('a time means in the history what it means elsewhere on the page', async ({ at }) => {
        await order('set', { path: '/past/zoned', data: 'good' });
        const page = await at('tree/past/zoned');
        const modified = page.locator('dd[data-of=modified]');
        await expect(modified).toContainText('UTC+5:45');
        const shown = (await modified.textContent()).slice(0, 23);
        await order('set', { path: '/past/zoned', data: 'bad' });
        await page.getByRole('button', { name: 'Changes', exact: true }).click();
        const dialog = page.getByRole('dialog');
        const show = async (moment) => {
            await dialog.getByRole('textbox').fill(moment);
            await page.keyboard.press('Enter');
        };
        for (const early of ['yesterday', '2020-01-31', '9d']) {
            await show(early);
            await expect(dialog).toContainText(/As of .* UTC\+5:45, where the archive begins.*Nodes that differ/);
        }
        await show(shown);
        await expect(dialog).toContainText(`As of ${shown.slice(0, 19)}`);
        await page.getByRole('button', { name: 'Revert' }).click();
        await expect(data(page)).toContainText('good');
    });
});
