// Typed text outlives its node, its view, the connection and the credentials.

import { data, expect, keep, order, press, test } from '../stage.js';

const drafts = (page) => page.getByRole('button', { name: /^Drafts/ });

async function typeInto(at, path) {
    await order('replace', { path, data: 'before' });
    const page = await at(`tree${path}`);
    page.on('dialog', (dialog) => dialog.accept());
    await press(page, 'Edit');
    const editor = page.getByRole('textbox', { name: `Data of ${path}`, exact: true });
    await editor.fill('mine');
    return editor;
}

async function signIn(page, token) {
    await page.getByLabel('Token', { exact: true }).last().fill(token);
    await press(page, 'Sign in');
}

async function loseCredentials(page) {
    await page.route('**/api/v1/ensemble', (route) => route.fulfill({ status: 401 }), { times: 1 });
    await expect(page.getByRole('form', { name: 'Sign in' })).toBeVisible();
}

test('signing out leaves no draft, suggestion, path or data', async ({ page, stage }) => {
    const path = '/drafts/confidential';
    await order('replace', { path, data: 'confidential' });
    await page.goto(`${stage.pages[stage.leader]}/#/tree${path}`);
    await signIn(page, stage.operator);
    await page.getByRole('link', { name: 'Search' }).click();
    await page.getByLabel('Search nodes, or go to a path').fill(path);
    await page.keyboard.press('Enter');
    await press(page, 'Edit');
    await page.getByRole('textbox', { name: `Data of ${path}` }).fill('more confidential');
    await page.getByLabel('Search nodes, or go to a path').fill('/drafts/conf');
    await expect(page.locator('.search option')).toHaveAttribute('value', path);
    await press(page, 'Sign out');
    await expect(page.getByRole('dialog')).toContainText(`drafts are discarded: Data of ${path}`);
    await Promise.all([page.waitForEvent('load'), press(page.getByRole('dialog'), 'Sign out')]);
    expect(await page.evaluate(() => Object.keys(sessionStorage))).toEqual([]);
    await signIn(page, stage.reader);
    await expect(page.getByRole('region', { name: 'Health' })).toBeVisible();
    expect(page.url() + (await page.content())).not.toContain('confidential');
    await page.evaluate(() => history.go(-2));
    await expect(page).toHaveURL(/#\/overview$/);
});

test('the editor keeps text and focus while its node is replaced, hidden and deleted', async ({ at, page }) => {
    const path = '/drafts/node';
    const editor = await typeInto(at, path);
    for (const [name, more, notice] of [
        ['replace', { data: 'theirs' }, 'deleted and created again'],
        ['replace', { data: 'secret', perms: 'a' }, 'You may no longer read'],
        ['replace', { data: 'theirs' }, 'deleted and created again'],
        ['delete', {}, 'has been deleted.'],
    ]) {
        await order(name, { path, ...more });
        await expect(data(page)).toContainText(notice);
        await page.keyboard.type('!');
    }
    await page.reload();
    await expect(data(page)).toContainText('has been deleted.');
    await expect(editor).toHaveValue('mine!!!!');
    await keep(page, 'draft-of-deleted');
    await order('replace', { path, data: 'theirs' });
    for (const button of ['Compare', 'Overwrite version 0']) await press(page, button);
    await expect(drafts(page)).toBeHidden();
    expect((await order('get', { path })).data).toBe('mine!!!!');
});

test('an edit outlives the view, the connection and the credentials, for its author only', async ({ at, page, stage }) => {
    const editor = await typeInto(at, '/drafts/away');
    await page.getByRole('link', { name: 'Search' }).click();
    await expect(editor).toBeHidden();
    await page.route('**/api/v1/**', (route) => route.abort());
    await drafts(page).click();
    await page.getByRole('dialog').getByRole('link').click();
    for (const button of ['Review', 'Save']) await press(page, button);
    await expect(data(page).getByRole('alert')).toContainText('Unreachable');
    await page.unrouteAll();

    await loseCredentials(page);
    await signIn(page, stage.reader);
    await expect(data(page)).toContainText('before');
    await expect(drafts(page)).toBeHidden();
    await loseCredentials(page);
    await signIn(page, stage.operator);
    await expect(editor).toHaveValue('mine');
    await press(page, 'Cancel');
    await expect(drafts(page)).toBeHidden();
});

test('text that is typed during a slow save stays, also if the storage is full', async ({ at, page }) => {
    const editor = await typeInto(at, '/drafts/slow');
    let hold;
    const held = new Promise((resolve) => (hold = resolve));
    await page.route('**/api/v1/tree/drafts/slow', (route) => hold(route));
    for (const button of ['Review', 'Save', 'Continue editing']) await press(page, button);
    await page.evaluate(() => {
        for (let size = 1 << 23; size > 0; size >>= 1) {
            try {
                sessionStorage.setItem(size, 'x'.repeat(size));
            } catch {
                // half as much may fit
            }
        }
    });
    await editor.fill('mine, and a good deal more');
    await (await held).continue();
    await expect(data(page)).toContainText('What you have typed since is not');
    await expect(editor).toHaveValue('mine, and a good deal more');
    await expect(drafts(page)).toHaveText('Drafts: 1, do not reload');
});

test('a dialog resumes from its draft, under the version that it began with', async ({ at, stage }) => {
    const path = '/drafts/dialogs';
    await order('replace', { path, data: '' });
    const page = await at(`tree${path}`);
    const dialog = page.getByRole('dialog');
    page.on('dialog', (question) => question.accept());
    await press(page, 'New child');
    await dialog.getByLabel('Name', { exact: true }).fill('child');
    await page.route(`**/api/v1/tree${path}/child`, (route) => route.fulfill({ status: 401 }));
    await press(dialog, 'Create');
    await signIn(page, stage.operator);
    await press(page, 'New child');
    await expect(dialog.getByLabel('Name', { exact: true })).toHaveValue('child');
    await page.keyboard.press('Escape');

    await press(page, 'Edit the access control list');
    await press(dialog, 'Add an entry');
    await dialog.getByLabel('Id', { exact: true }).last().fill('ann:7RJfAeIvrl4zdj6sS2fXrQHDvHM=');
    await order('permit', { path, perms: 'ra' });
    await page.reload();
    await expect(page.locator('dd[data-of=aversion]')).toHaveText('1');
    await press(page, 'Edit the access control list');
    await press(dialog, 'Save');
    await expect(dialog.getByRole('table').locator('.has')).toHaveText(['r', 'a']);
    await keep(page, 'acl-conflict');
    await press(dialog, 'Save');
    await expect(page.getByRole('region', { name: 'Access' })).toContainText('digest:ann');

    await order('delete', { path });
    await press(page, 'Drafts: 1');
    await expect(dialog.getByRole('textbox')).toHaveValue(/^Name: child\n/);
    await press(dialog, 'Discard');
    await expect(drafts(page)).toBeHidden();
});
