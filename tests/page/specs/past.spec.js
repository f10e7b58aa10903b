import { data, expect, keep, order, test } from '../stage.js';

test('the history of a node shows its changes as text, and brings it back', async ({ at }) => {
    await order('set', { path: '/past/node', data: '<b>good</b>' });
    await order('set', { path: '/past/node', data: 'bad' });
    const page = await at('tree/past/node');
    await page.getByRole('button', { name: 'History', exact: true }).click();
    await expect(page.getByRole('table', { name: 'Changes' })).toContainText('setData');
    const bring_back = page.getByRole('button', { name: 'Bring back' });
    await expect(bring_back).toBeDisabled();
    await page.getByRole('button', { name: 'Before this' }).first().click();
    await page.getByText('gets its former data').click();
    await expect(page.locator('dialog tr.new .line')).toHaveText(['<b>good</b>']);
    await keep(page, 'history');
    await bring_back.click();
    await expect(data(page)).toContainText('<b>good</b>');
});
