// Tenants and credentials, for an operator and for a team.

import { data, expect, keep, order, press, test } from '../stage.js';

test.afterEach(() => order('end_scene'));

test('a tenant’s usage stands beside its limits', async ({ api, at }) => {
    await api('PUT', 'tenants/shop', { write: ['ip:127.0.0.1'], limits: { quota_nodes: 10, sessions: 50 } });
    await order('create', { nodes: { '/shop/a': '', '/shop/b': '' } });
    const page = await at('tenants');
    await expect(page.getByRole('row', { name: 'shop' }).locator('[data-title=Nodes]')).toHaveText('3 of 10');
    await page.getByRole('link', { name: 'shop', exact: true }).click();
    await expect(page.locator('[data-title=Sessions]')).toHaveText(Array(3).fill(/^\d+ of 50$/));
    await expect(page.getByRole('region', { name: 'Grants' })).toContainText('ip:127.0.0.1 write');
    await keep(page, 'tenant');
    await api('DELETE', 'tenants/shop?nodes=delete');
});

test('a credential shows its expiry and last use, and is revoked', async ({ api, at, request, stage }) => {
    const { token } = await api('POST', 'credentials', { name: 'lost-laptop', role: 'reader', expires: '3d' });
    const status = async () =>
        (await request.get(`${stage.pages[stage.leader]}/api/v1/whoami`, { headers: { Authorization: `Bearer ${token}` } })).status();
    const page = await at('credentials');
    const row = page.getByRole('row', { name: 'lost-laptop' });
    await expect(row).toContainText(/tokenreaderexpiring\d{4}-.*none known/);
    expect(await status()).toBe(200);
    await expect(row.locator('[data-title="Last used"]')).toHaveText(/^\d{4}-/);
    await keep(page, 'credentials');
    await press(row, 'Revoke');
    await press(page.getByRole('dialog'), 'Revoke');
    await expect(row.locator('[data-title=State]')).toHaveText('revoked');
    expect(await status()).toBe(401);
});

test('a revocation that a member has not confirmed says so, also after its dialog was closed', async ({ api, at, stage }) => {
    await api('POST', 'credentials', { name: 'unconfirmed' });
    const page = await at('credentials');
    const row = page.getByRole('row', { name: 'unconfirmed' });
    const number = stage.followers[1];
    await order('kill', { number });
    try {
        await press(row, 'Revoke');
        await press(page.getByRole('dialog'), 'Revoke');
        await page.keyboard.press('Escape');
        await expect(page.locator('.note.bad')).toContainText(new RegExp(`server.${number}`));
    } finally {
        await order('start', { number });
    }
    await press(row, 'Check');
    await press(page.getByRole('dialog'), 'Check');
    await expect(page.getByText(/^All members refuse unconfirmed/)).toBeVisible();
});

test('a team is offered what its grant allows', async ({ api, page, stage }) => {
    const { token } = await api('POST', 'credentials', { name: 'viewer' });
    await api('PUT', 'tenants/viewed', { read: ['token:viewer'] });
    await page.goto(`${stage.pages[stage.leader]}/#/tree/viewed`);
    await page.getByLabel('Token', { exact: true }).last().fill(token);
    await press(page, 'Sign in');
    await expect(page.getByRole('region', { name: 'Access' })).toContainText('world');
    await expect(page.getByRole('button', { name: /^(Edit|Delete|Changes|New child)/ })).toHaveCount(0);
    await expect(page.locator('nav [data-view=audit]')).toHaveCount(0);
    await api('DELETE', 'tenants/viewed');
});

test('a team signs in with its certificate, and sees its own subtree, locks and history', async ({ browser }) => {
    const certificate = await order('with_team');
    const context = await browser.newContext({ clientCertificates: [certificate], ignoreHTTPSErrors: true });
    const page = await context.newPage();
    const go = (view) => page.locator(`nav [data-view=${view}]`).click();
    const refused = [];
    page.on('response', (response) => response.ok() || refused.push(`${response.status()} ${response.url()}`));
    page.on('pageerror', (error) => refused.push(error.stack));
    await page.goto(certificate.origin);
    await expect(page.locator('.who')).toHaveText('teamx509:CN=billing');
    await expect(page.locator('nav [data-view]')).toHaveText(['Tenants', 'Tree', 'Search', 'Sessions', 'Locks', 'Audit']);
    await expect(page.locator('[data-title=Tenant]')).toHaveText(['billing']);
    await keep(page, 'team');

    await page.getByRole('link', { name: '/billing' }).click();
    await page.getByRole('table', { name: 'Children' }).getByRole('link', { name: 'price' }).click();
    await expect(data(page)).toContainText('of billing');
    await press(page, 'Edit');
    await page.getByRole('textbox', { name: 'Data of' }).fill('raised');
    for (const button of ['Review', 'Save', 'Changes']) await press(page, button);
    await expect(page.getByRole('table', { name: 'Changes' })).toContainText(/setData.*CN=billing/);
    await page.keyboard.press('Escape');
    await go('locks');
    await expect(page.locator('main')).toContainText(/No locks|ACLs hide/);
    await go('audit');
    await expect(page.getByRole('table', { name: 'Audit records' })).toContainText('/billing/price');
    await expect(page.locator('main')).not.toContainText('neighbour');
    await expect(page.locator('.health')).toBeHidden();
    expect(refused).toEqual([]);
    await context.close();
});
