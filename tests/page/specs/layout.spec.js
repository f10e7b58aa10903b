// Every view and its dialogs on a laptop and on a phone, with the nodes of ClickHouse, Kafka and Solr.
// With ZABD_PAGE_LAYOUTS=1, it keeps a screenshot of each.

import { layoutFaults } from '../layout_faults.js';
import { expect, keep, order, test } from '../stage.js';

const SCREENS = { laptop: { width: 1366, height: 768 }, phone: { width: 360, height: 740 } };
const REPLICA = '/clickhouse/tables/01/analytics/events_local/replicas/clickhouse-01.example.org';
const PARTITION = '/kafka/brokers/topics/com.example.payments.settlement-events.v2/partitions/117/state';
const COLLECTION = '/solr/collections/product_catalog_2026_11';
const ELECTION = `${COLLECTION}/leader_elect/shard1/election`;
const CORE = 'solr-0.solr-headless.search.svc.cluster.local';
const NODES = {
    ...Object.fromEntries(Array.from({ length: 40 }, (_, i) => [`${REPLICA}/parts/20261123_${184000 + i}_184999_12`, 'x'.repeat(1500)])),
    [`${REPLICA}/queue/queue-0000184223`]: 'format version: 4\n',
    [PARTITION]: '{"controller_epoch":12,"leader":1003,"version":1,"leader_epoch":47,"isr":[1003,1001,1002]}',
    [`${COLLECTION}/state.json`]: JSON.stringify({ shard1: { range: '80000000-ffffffff', base_url: `http://${CORE}:8983/solr` } }),
    [`/solr/overseer_elect/election/72057594037927937-${CORE}:8983_solr-n_0000000012`]: '',
};

/// name: [address, a text that shows when the data is there, ...buttons that open a dialog]
const scenes = (session) => ({
    overview: ['overview', ELECTION],
    clickhouse: [`tree${REPLICA}/parts`, '184039', 'Changes', 'New child', 'Import', 'Copy', 'Move', 'Delete', 'Edit the access control list'],
    kafka: [`tree${PARTITION}`, 'controller_epoch'],
    solr: ['tree/solr/overseer_elect/election', 'n_0000000012'],
    search: ['search?q=0000', 'queue-0000184223'],
    sessions: ['sessions', CORE],
    session: [`session/${session}`, ELECTION, 'Close session'],
    watches: ['watches', ELECTION],
    watchers: ['watches?by=session', ELECTION],
    locks: ['locks', CORE],
    ensemble: ['ensemble', 'leader', 'Change members'],
    charts: ['charts', 'Slowest', 'Limit', 'Nodes'],
    tenants: ['tenants', '/clickhouse'],
    tenant: ['tenants/clickhouse', 'token:reader'],
    credentials: ['credentials', 'file-token', 'Revoke'],
    limits: ['limits', 'analytics', 'Change'],
    audit: [`audit?path=${ELECTION}`, ELECTION],
    settings: ['settings', 'tickTime', 'Keyboard (?)'],
});

async function check(page, name) {
    await expect(page.locator('.loading, .tree:not(:has([aria-selected=true]))')).toHaveCount(0);
    for (const [screen, size] of Object.entries(SCREENS)) {
        await page.setViewportSize(size);
        expect.soft(await page.evaluate(layoutFaults), `${name} on a ${screen}`).toEqual([]);
        if (process.env.ZABD_PAGE_LAYOUTS) await keep(page, `layout-${screen}-${name}`);
    }
}

test('in every view, each control can be clicked and no number is cut', async ({ api, at, page, stage }) => {
    test.slow();
    const press = (name) => page.getByRole('button', { name, exact: true }).first().click();
    const go = (address) =>
        page.evaluate((hash) => {
            location.hash = hash;
            return new Promise((shown) => addEventListener('hashchange', () => shown(), { once: true }));
        }, `#/${address}`);
    await order('contend', { path: ELECTION, name: 'solr-1' });
    const { session } = await order('contend', { path: ELECTION, name: CORE, server: stage.followers[0] });
    await order('create', { nodes: NODES });
    const limits = { quota_nodes: 1_000_000, quota_bytes: '100MiB', requests: 20_000 };
    await api('PUT', 'tenants/clickhouse?confirm=true', { write: ['ip:127.0.0.1', 'token:reader'], limits });
    // Records are written after the answer, and the view Audit searches only once.
    const audit = `${stage.pages[stage.followers[0]]}/api/v1/audit?servers=all&path=${ELECTION}`;
    const headers = { Authorization: `Bearer ${stage.operator}` };
    await expect.poll(async () => (await page.request.get(audit, { headers })).text()).toContain(CORE);
    const slow = { at_ms: Date.now(), server: 1, session, detail: `op=create path=${Object.keys(NODES)[0]} took_ms=12345` };
    await page.route('**/api/v1/slow-requests?*', (route) => route.fulfill({ json: { requests: [slow], total: 1 } }));
    await at('limits');
    const views = await page.locator('nav [data-view]').evaluateAll((links) => links.map((link) => link.dataset.view));
    expect(Object.values(scenes(session)).map(([address]) => address.split(/[/?]/)[0])).toEqual(expect.arrayContaining(views));

    for (const [name, [address, text, ...buttons]] of Object.entries(scenes(session))) {
        await go(address);
        await expect(page.locator('main')).toContainText(text);
        await check(page, name);
        for (const button of buttons) {
            await press(button);
            await expect(page.getByRole('dialog')).toBeVisible();
            await check(page, `${name}-${button.split(' ')[0]}`);
            await page.keyboard.press('Escape');
        }
    }

    await go(`tree${COLLECTION}/state.json`);
    await press('Edit');
    await page.getByRole('textbox', { name: 'Data of' }).fill(NODES[PARTITION]);
    await check(page, 'editor');
    await order('set', { path: `${COLLECTION}/state.json`, data: '{}' });
    await press('Compare');
    await expect(page.getByRole('region', { name: 'Conflict' })).toBeVisible();
    await check(page, 'conflict');
    await press('Drafts: 1');
    await check(page, 'drafts');
    for (const name of [CORE, 'solr-1']) await order('leave', { name });
    await api('DELETE', 'tenants/clickhouse?nodes=leave-open');
    for (const path of ['/clickhouse', '/kafka', '/solr']) await order('delete', { path });
});
