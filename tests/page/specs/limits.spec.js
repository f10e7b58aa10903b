import { expect, order, press, test } from '../stage.js';

const stored = async () => (await order('get', { path: '/zookeeper/zabd_limits' })).data;

test('limits are listed, added, changed and removed', async ({ at }) => {
    const page = await at('limits');
    const dialog = page.getByRole('dialog');
    const set = async (rule) => {
        await dialog.getByLabel('Rule').fill(rule);
        await press(dialog, 'Set the limit');
    };
    await press(page, 'New limit');
    await dialog.getByLabel('Name').fill('jobs');
    await set('ephemerals=many');
    await expect(dialog.getByRole('alert')).toContainText('BadArguments');
    await set('ephemerals=5 for subtree /jobs');
    const jobs = page.getByRole('row', { name: 'jobs' });
    await press(jobs, 'Remove');
    expect(await stored()).toContain('ephemerals=5 for subtree /jobs');
    await press(dialog, 'Remove');
    await expect(jobs).toHaveCount(0);
    expect(await stored()).not.toContain('jobs');

    const configured = page.getByRole('row', { name: 'analytics' });
    await expect(configured.getByRole('button')).toHaveText(['Change']);
    await press(configured, 'Change');
    await set('watches=7 for subtree /nowhere');
    await expect(configured).toContainText('watches=7');
    await press(configured, 'Remove');
    await press(dialog, 'Remove');
    await expect(configured).toContainText(/watches=1000000.*zoo\.cfg/);
});

test('readers over HTTP have a row each, without a session to open or close', async ({ at, page }) => {
    const reader = { session: '0x0', identities: [], server: 1, requests: 1, bytes: 1, cost_us: 1 };
    const clients = ['192.0.2.1', '192.0.2.2'].map((address) => ({ ...reader, address }));
    await page.route('**/api/v1/load?*', (route) => route.fulfill({ json: { servers: [], clients } }));
    await at('charts');
    const rows = page.getByRole('table', { name: 'Heaviest clients' }).locator('tbody tr');
    await expect(rows).toHaveText([/^HTTP192\.0\.2\.1/, /^HTTP192\.0\.2\.2/]);
    await expect(rows.locator('a, button')).toHaveText(['Nodes', 'Limit', 'Nodes', 'Limit']);
});
