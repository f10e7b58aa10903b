// What the specs share: orders to the stage, a page that is signed in, screenshots to keep.

import { test as base, expect } from '@playwright/test';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

const SHOTS = fileURLToPath(new URL('../../build/page-screenshots/', import.meta.url));

/// What other clients do, and what happens to servers: see ORDERS in stage.py.
export async function order(name, what = {}) {
    const response = await fetch(`${process.env.ZABD_PAGE_STAGE}/${name}`, {
        method: 'POST',
        body: JSON.stringify(what),
    });
    const answer = await response.json();
    if (!response.ok) throw new Error(`${name}: ${answer.error}`);
    return answer;
}

/// `stage`: what stage.py tells. `at(view, {as, server, url})`: the page of a server, a follower's by default, signed in.
/// `api(method, route, body)`: a request of the super user.
/// Whatever the page reports as an error fails the spec, but for refused calls, which specs provoke.
export const test = base.extend({
    stage: async ({}, use) => use(await order('tell')),
    api: async ({ request, stage }, use) =>
        use(async (method, route, data, url = stage.pages[stage.leader]) => {
            const headers = { Authorization: `Basic ${btoa(stage.super)}`, 'X-Zabd-Request': '1' };
            return (await request.fetch(`${url}/api/v1/${route}`, { method, headers, data, failOnStatusCode: true })).json();
        }),
    at: async ({ page, stage }, use) => {
        const errors = [];
        page.on('pageerror', (error) => errors.push(error.stack));
        page.on('console', (message) => {
            if (message.type() === 'error' && !message.text().startsWith('Failed to load resource'))
                errors.push(message.text());
        });
        await use(async (view, { as = 'operator', server = stage.followers[0], url = stage.pages[server] } = {}) => {
            const credentials = { header: as === 'super' ? `Basic ${btoa(stage.super)}` : `Bearer ${stage[as]}`, curl: 'echo "Authorization: Bearer $ZABD_TOKEN" | curl -s -H @-' };
            await page.addInitScript(
                (value) => sessionStorage.setItem('zabd.credentials', JSON.stringify(value)),
                credentials,
            );
            await page.goto(`${url}/#/${view}`);
            await expect(page.getByRole('navigation', { name: 'Views' })).toBeVisible();
            return page;
        });
        expect(errors).toEqual([]);
    },
});

export { expect };

export const press = (within, name) => within.getByRole('button', { name, exact: true }).click();

export const keep = (page, name) => page.screenshot({ path: path.join(SHOTS, `${name}.png`) });

/// The row of a node in the tree.
export const row = (page, znode) => page.locator(`[role=treeitem][data-path="${znode}"]`);
export const data = (page) => page.getByRole('region', { name: 'Data', exact: true });
