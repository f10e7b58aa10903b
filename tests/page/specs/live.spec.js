import { data, expect, keep, order, row, test } from '../stage.js';

test('what another client writes appears by itself, in the tree and at the node', async ({ at }) => {
    await order('set', { path: '/live/node', data: 'before' });
    const page = await at('tree/live/node');
    await expect(data(page)).toContainText('before');
    await page.evaluate(() => {
        const record = () => (window.flashed ||= Boolean(document.querySelector('dd[data-of=version].flash')));
        new MutationObserver(record).observe(document.body, { subtree: true, childList: true });
    });
    await order('set', { path: '/live/node', data: 'after' });
    await expect(data(page)).toContainText('after');
    await expect.poll(() => page.evaluate(() => window.flashed)).toBe(true);
    await expect(page.locator('.flash')).toHaveCount(0);
    await order('set', { path: '/live/second', data: 'new' });
    await expect(row(page, '/live/second')).toBeVisible();
    await keep(page, 'live');
    await order('delete', { path: '/live/second' });
    await expect(row(page, '/live/second')).toHaveCount(0);
    await order('delete', { path: '/live/node' });
    await expect(page.getByText('This node has just been deleted')).toBeVisible();
});

test('a lock shows who holds and who waits, and moves on as they leave', async ({ at }) => {
    for (const name of ['ann', 'ben', 'cem']) await order('contend', { path: '/locks/invoice', name });
    const page = await at('locks');
    const lock = page.getByRole('region', { name: '/locks/invoice' });
    await expect(lock.locator('.holder .name')).toHaveText(['ann']);
    await expect(lock.locator('.waiting .name')).toHaveText(['ben', 'cem']);
    await keep(page, 'locks');
    await order('leave', { name: 'ann' });
    await expect(lock.locator('.holder .name')).toHaveText(['ben']);
    await expect(lock.locator('.waiting .name')).toHaveText(['cem']);
    await lock.locator('.holder a.mono').click();
    await expect(page.getByRole('region', { name: 'Ephemeral nodes (1)' })).toContainText('/locks/invoice/');
});

test('a session is closed from its page, and who waits behind it takes over', async ({ at }) => {
    const { session } = await order('contend', { path: '/locks/closing', name: 'first' });
    await order('contend', { path: '/locks/closing', name: 'second' });
    const page = await at(`session/${session}`);
    await page.getByRole('button', { name: 'Close session' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Close session' }).click();
    await expect(page.getByText('There is no such session')).toBeVisible();
    await page.evaluate(() => {
        location.hash = '#/locks';
    });
    await expect(page.getByRole('region', { name: '/locks/closing' }).locator('.holder .name')).toHaveText(['second']);
});

test('the load charts read out what the pointer is at', async ({ at }) => {
    const page = await at('charts?seconds=300');
    const chart = page.getByRole('region', { name: 'Operations', exact: true });
    await expect(chart.locator('path.plot').first()).toHaveAttribute('d', /^M/);
    await chart.getByRole('img').hover();
    await expect(page.locator('.readout')).toHaveText(/^\d\d:\d\d:\d\d UTC\S*$/);
});

test('the load charts go back a month', async ({ at }) => {
    const page = await at('charts');
    const axis = { '1 day': /\d\d:\d\d:\d\d/, '31 days': /\d{4}-\d\d-\d\d \d\d:\d\d/ }; // of a new server
    for (const [range, times] of Object.entries(axis)) {
        const button = page.getByRole('button', { name: range, exact: true });
        await button.click();
        await expect(button).toHaveAttribute('aria-pressed', 'true');
        const chart = page.getByRole('region', { name: 'Operations', exact: true });
        await expect(chart.locator('path.plot').first()).toHaveAttribute('d', /^M/);
        await expect(chart.locator('.chart-axis')).toContainText(times);
    }
});

test('both axes of every chart have a label and ticks', async ({ at }) => {
    const page = await at('charts');
    await expect(page.locator('.chart')).toHaveCount(8);
    for (const chart of await page.locator('.chart').all()) {
        await expect(chart.locator('.chart-unit')).not.toBeEmpty();
        await expect(chart.locator('.chart-scale span')).toContainText([/^[\d,]+$/, /^[\d,]+$/]);
        await expect(chart.locator('.chart-axis span')).toHaveText(Array(3).fill(/^\d\d:\d\d:\d\d$/));
        await expect(chart.locator('.chart-time')).toHaveText(/^time \(UTC\S*\)$/);
    }
});
