// What the page costs on the network, as Chromium's DevTools report it.

import { data, expect, order, test } from '../stage.js';

async function responsesOf(page) {
    const responses = [];
    const tools = await page.context().newCDPSession(page);
    await tools.send('Network.enable');
    tools.on('Network.responseReceived', ({ response }) => responses.push(response));
    return responses;
}

test('a second visit fetches no script or style', async ({ at, page }) => {
    await at('');
    await page.goto(new URL('/livez', page.url()).href);
    await at('');
    const files = await page.evaluate(() =>
        performance.getEntriesByType('resource').filter(({ name }) => /\.(js|css)$/.test(name)).map((one) => one.transferSize),
    );
    expect(files.length).toBeGreaterThan(40);
    expect(new Set(files)).toEqual(new Set([0]));
});

test('connections are kept, also through a hot restart', async ({ at, page, stage }) => {
    const responses = await responsesOf(page);
    await order('set', { path: '/kept', data: 'first' });
    await at('tree/kept');
    await expect(data(page)).toContainText('first');
    const before = new Set(responses.map((one) => one.connectionId));
    expect(before.size).toBeLessThan(20);
    await order('hot_restart', { number: stage.followers[0] });
    responses.length = 0;
    await order('set', { path: '/kept', data: 'second' });
    await expect(data(page)).toContainText('second');
    expect(responses.some((one) => before.has(one.connectionId))).toBe(true);
});
