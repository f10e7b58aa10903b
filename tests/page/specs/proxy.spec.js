// Behind nginx (tests/e2e/nginx.py), under a name that is not loopback: the browser then sends no Sec-Fetch-Site, and
// lacks what only secure contexts have.

import { data, expect, order, press, test } from '../stage.js';

test('the page works behind nginx, and each sub-path has its own credentials', async ({ page, stage }) => {
    const { url } = await order('proxy', { number: stage.leader });
    const errors = [];
    page.on('pageerror', (error) => errors.push(error.stack));
    const name = 'a b?#%41+ü';
    const path = `/proxied/${name}`;
    await page.context().addCookies([{ name: 'login', value: 'of-the-proxy', url }]);

    for (const prefix of ['', '/tools/zabd', '/with-host']) {
        await order('set', { path, data: 'first' });
        await page.goto(`${url}${prefix}/#/tree/proxied/${encodeURIComponent(name)}`);
        await page.getByLabel('Token', { exact: true }).last().fill(stage.operator);
        const streaming = page.waitForResponse((one) => one.url().includes(`${prefix}/api/v1/events?path=`));
        await press(page, 'Sign in');
        await expect(data(page)).toContainText('first');
        expect(await (await streaming).request().headerValue('cookie')).toBe('login=of-the-proxy');
        await order('set', { path, data: 'second' });
        await expect(data(page)).toContainText('second');

        await press(page, 'Edit');
        await page.getByRole('textbox', { name: `Data of ${path}` }).fill('third');
        await press(page, 'Review');
        await press(page, 'Save');
        await expect.poll(async () => (await order('get', { path })).data).toBe('third');
        await expect(page.getByRole('button', { name: 'Save', exact: true })).toHaveCount(0);

        await press(page, 'Copy the address');
        await expect(page.locator('a.json')).toContainText(`${prefix}/api/v1/tree/proxied/`);
        const loaded = await page.evaluate(() => performance.getEntriesByType('resource').map((one) => one.name));
        expect(loaded.filter((one) => !one.startsWith(`${url}${prefix}/`))).toEqual([]);
    }
    expect(errors).toEqual([]);
    await order('delete', { path: '/proxied' });
});
