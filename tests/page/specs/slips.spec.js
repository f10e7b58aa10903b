// A slip or a lost answer leads to a refusal, a warning or the truth.

import { Buffer } from 'node:buffer';
import { readFile } from 'node:fs/promises';

import { data, expect, order, press, test } from '../stage.js';

const BOB = { scheme: 'digest', id: 'bob:7RJfAeIvrl4zdj6sS2fXrQHDvHM=', perms: 'cdrwa' };
const READABLE = { scheme: 'world', id: 'anyone', perms: 'r' };

for (const [name, acl] of [['digests', [BOB, READABLE]], ['nodes', [BOB]]]) {
    test(`an export that lacks ${name} says so, and is not imported`, async ({ api, at }) => {
        const path = `/slips/${name}`;
        await order('set', { path, data: '' });
        await api('POST', `tree${path}/guarded`, { acl });
        const page = await at(`tree${path}`);
        const dialog = page.getByRole('dialog');
        await page.getByLabel('Select guarded').check();
        for (const button of name === 'digests' ? ['Export', 'Export selected'] : ['Export']) {
            const [download] = await Promise.all([page.waitForEvent('download'), press(page, button)]);
            expect(download.suggestedFilename()).toBe(`${name}.incomplete.ndjson`);
            await expect(page.getByText(`The export of ${path} is incomplete`)).toBeVisible();
            await press(page, 'Dismiss');
            await press(page, 'Import');
            const buffer = await readFile(await download.path());
            await dialog.getByLabel('File').setInputFiles({ name: 'copy.ndjson', mimeType: 'text/plain', buffer });
            await press(dialog, 'Import');
            await expect(dialog.getByRole('alert')).toContainText('incomplete');
            await press(dialog, 'Cancel');
        }
        await api('DELETE', `tree${path}?recursive=true`);
    });
}

test('a name with dots leads to no other place', async ({ at }) => {
    await order('set', { path: '/slips/dots/inner', data: '' });
    const page = await at('tree/slips/dots/inner');
    const dialog = page.getByRole('dialog');
    const file = { name: 'a.ndjson', mimeType: 'text/plain', buffer: Buffer.from('{"path":"","data":"x"}\n') };
    for (const [open, label, text, write] of [
        ['New child', 'Name', '..', 'Create'],
        ['Copy', 'Target path', '/slips/dots/inner2/../beside', 'Copy'],
        ['Import', 'Target path', '/slips/dots/inner/../beside', 'Import'],
    ]) {
        await press(page, open);
        await dialog.getByLabel(label, { exact: true }).fill(text);
        if (open === 'New child') await dialog.getByLabel('sequential').check();
        if (open === 'Import') await dialog.getByLabel('File').setInputFiles(file);
        await press(dialog, write);
        await expect(dialog.getByRole('alert')).toContainText('BadArguments');
        await press(dialog, 'Cancel');
    }
    await expect(order('get', { path: '/slips/dots/beside' })).rejects.toThrow('NoNode');
});

/// The first write takes effect, but the page gets no answer.
async function loseAnswer(page, url) {
    let lost = false;
    await page.route(url, async (route) => {
        if (lost || route.request().method() === 'GET') return route.continue();
        lost = true;
        await route.fetch();
        await route.abort();
    });
}

test('a save whose answer is lost is no conflict with itself', async ({ at }) => {
    const path = '/slips/unanswered';
    await order('replace', { path, data: 'before' });
    const page = await at(`tree${path}`);
    await loseAnswer(page, `**/api/v1/tree${path}`);
    await press(page, 'Edit');
    await page.getByRole('textbox', { name: `Data of ${path}` }).fill('mine');
    for (const button of ['Review', 'Save']) await press(page, button);
    await expect(page.getByText(`Saved ${path}`)).toBeVisible();
    await expect(page.getByRole('button', { name: /^Drafts/ })).toBeHidden();

    const dialog = page.getByRole('dialog');
    await loseAnswer(page, `**/api/v1/acl${path}`);
    await press(page, 'Edit the access control list');
    await dialog.getByRole('checkbox', { name: 'delete' }).uncheck();
    await press(dialog, 'Save');
    await expect(dialog).toContainText('may have been made already');
    await press(dialog, 'Save');
    await expect(page.getByText(`Saved the ACL of ${path}`)).toBeVisible();
    expect(await order('get', { path })).toEqual({ data: 'mine', version: 1 });
});

test('an ACL needs a hash as a digest, and a second save if it shuts its author out', async ({ at }) => {
    await order('replace', { path: '/slips/acl', data: 'mine' });
    const page = await at('tree/slips/acl');
    const dialog = page.getByRole('dialog');
    await press(page, 'Edit the access control list');
    await dialog.getByLabel('Scheme').fill('digest');
    for (const [id, refusal] of [['bob:secret', 'no password would match'], [BOB.id, 'you could no longer read']]) {
        await dialog.getByLabel('Id', { exact: true }).fill(id);
        await press(dialog, 'Save');
        await expect(dialog.getByRole('alert')).toContainText(refusal);
        expect((await order('get', { path: '/slips/acl' })).data).toBe('mine');
    }
    await press(dialog, 'Save');
    await expect(data(page)).toContainText('You may not read this node');
});

test('a reader can see all of a large node', async ({ at }) => {
    await order('set', { path: '/slips/large', data: `${'line\n'.repeat(30000)}the end` });
    const page = await at('tree/slips/large', { as: 'reader' });
    await press(page, 'Show all');
    await expect(data(page)).toContainText('the end');
});

test('doubled and trailing spaces are shown, so that a delete can be confirmed', async ({ at }) => {
    const name = 'a  b ';
    await order('set', { path: `/slips/${name}/child`, data: '' });
    const page = await at(`tree/slips/${encodeURIComponent(name)}`);
    await expect(page.locator('.path .here')).toHaveText('a␣␣b␣');
    await press(page, 'Delete');
    const dialog = page.getByRole('dialog');
    await expect(dialog).toContainText('Type a␣␣b␣ to confirm');
    await dialog.getByRole('textbox').fill(name);
    await press(dialog, 'Delete all');
    await expect(page.getByText(/^Deleted /)).toBeVisible();
});

test('a backup that fails is not the last one, and that of a silent member is unknown', async ({ at, page, request, stage }) => {
    const backups = page.getByRole('region', { name: 'Tree and backup' });
    const { url } = await order('standalone');
    const headers = { Authorization: `Bearer ${stage.operator}`, 'X-Zabd-Receipt': '1' };
    await request.get(`${url}/api/v1/backup`, { headers, failOnStatusCode: true });
    await at('overview', { url });
    await expect(backups).toContainText(/none recordedA backup that began .* has failed/);

    await page.route('**/api/v1/ensemble', async (route) => {
        const ensemble = await (await route.fetch()).json();
        await route.fulfill({ json: { ...ensemble, servers: [...ensemble.servers, { ...ensemble.servers[0], id: 2, vitals: null }] } });
    });
    await expect(backups).toContainText(/Last full backupunknown/);
    await page.unrouteAll({ behavior: 'ignoreErrors' });
});
