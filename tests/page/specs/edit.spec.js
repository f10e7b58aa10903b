import { data, expect, keep, order, press, row, test } from '../stage.js';

const editor = (page, znode) => page.getByRole('textbox', { name: `Data of ${znode}` });

test('an edit is reviewed as a difference, then saved', async ({ at }) => {
    await order('set', { path: '/edit/plain', data: 'one\ntwo\nthree\n' });
    const page = await at('tree/edit/plain');
    await press(page, 'Edit');
    await editor(page, '/edit/plain').fill('one\n2\nthree\n');
    await press(page, 'Review');
    const change = page.getByRole('region', { name: 'Your change' });
    await expect(change.locator('tr.gone .line')).toHaveText(['two']);
    await expect(change.locator('tr.new .line')).toHaveText(['2']);
    await keep(page, 'review');
    await press(page, 'Save');
    await expect(data(page)).toContainText('one\n2\nthree');
    expect(await order('get', { path: '/edit/plain' })).toEqual({ data: 'one\n2\nthree\n', version: 2 });
});

test('the root can be edited too', async ({ at }) => {
    await order('set', { path: '/', data: 'before' });
    const page = await at('tree');
    await press(page, 'Edit');
    await editor(page, '/').fill('after');
    await press(page, 'Review');
    await press(page, 'Save');
    await expect(data(page)).toContainText('after');
    await expect.poll(async () => (await order('get', { path: '/' })).data).toBe('after');
    await order('set', { path: '/', data: '' });
});

test('the review of a long line shows the changed words without scrolling', async ({ at }) => {
    const hosts = Array.from({ length: 2000 }, (_, i) => `https://pay-${i}.example:8443`);
    const config = (retries, refunds) => JSON.stringify({ retries, hosts, refunds });
    await order('set', { path: '/edit/long', data: config(3, 'disabled') });
    const page = await at('tree/edit/long');
    await press(page, 'Edit');
    await editor(page, '/edit/long').fill(config(30, '<b>geöffnet'));
    await press(page, 'Review');
    const change = page.getByRole('region', { name: 'Your change' });
    await expect(change.locator('.gone mark')).toHaveText(['3', 'disabled']);
    await expect(change.locator('.new mark')).toHaveText(['30', '<b>geöffnet']);
    for (const mark of await change.locator('mark').all()) await expect(mark).toBeInViewport({ ratio: 0.99 });
    await keep(page, 'review-long');
});

test('line ends of another system survive an edit', async ({ at }) => {
    await order('set', { path: '/edit/crlf', data: 'one\r\ntwo\r\n' });
    const page = await at('tree/edit/crlf');
    await press(page, 'Edit');
    await editor(page, '/edit/crlf').fill('one\n2\n');
    await page.keyboard.press('Control+s');
    await page.keyboard.press('Control+s');
    await expect(page.getByText('Saved /edit/crlf')).toBeVisible();
    expect((await order('get', { path: '/edit/crlf' })).data).toBe('one\r\n2\r\n');
});

test('who saves after somebody else sees both and decides', async ({ at }) => {
    await order('set', { path: '/edit/contended', data: 'a=1\nb=1\n' });
    const page = await at('tree/edit/contended');
    await press(page, 'Edit');
    await editor(page, '/edit/contended').fill('a=1\nb=mine\n');
    await press(page, 'Review');
    const { version } = await order('set', { path: '/edit/contended', data: 'a=theirs\nb=1\n' });
    await press(page, 'Save');
    const conflict = page.getByRole('region', { name: 'Conflict' });
    await expect(conflict).toContainText(`The server has version ${version}`);
    await expect(conflict.getByLabel('Theirs', { exact: true })).toHaveText('a=theirs\nb=1\n');
    await expect(conflict.getByLabel('Yours', { exact: true })).toHaveText('a=1\nb=mine\n');
    await keep(page, 'conflict');
    expect((await order('get', { path: '/edit/contended' })).data).toBe('a=theirs\nb=1\n'); // nothing was overwritten

    await press(page, 'Edit mine on top of theirs');
    await expect(editor(page, '/edit/contended')).toHaveValue('a=theirs\nb=mine\n');
    await press(page, 'Review');
    await press(page, 'Save');
    await expect(page.getByText('Saved /edit/contended')).toBeVisible();
    expect(await order('get', { path: '/edit/contended' })).toEqual({
        data: 'a=theirs\nb=mine\n',
        version: version + 1,
    });
});

test('a merge asks about the fields that both have changed, and about no others', async ({ at }) => {
    await order('set', { path: '/edit/json', data: '{"a":1,"b":1,"c":1,"d":1}' });
    const page = await at('tree/edit/json');
    await press(page, 'Edit');
    await editor(page, '/edit/json').fill('{"a":2,"b":2,"c":2,"d":1}');
    await order('set', { path: '/edit/json', data: '{"a":1,"b":3,"c":3,"d":3}' });
    await press(page, 'Compare');
    await press(page, 'Edit mine on top of theirs');
    await expect(page.getByRole('radiogroup')).toHaveCount(2);
    await page.getByRole('radiogroup', { name: 'field b' }).getByLabel('Theirs').check();
    await page.getByRole('radiogroup', { name: 'field c' }).getByLabel('Mine').check();
    await keep(page, 'merge');
    for (const button of ['Merge', 'Review', 'Save']) await press(page, button);
    await expect(page.getByText('Saved /edit/json')).toBeVisible();
    expect((await order('get', { path: '/edit/json' })).data).toBe('{"a":2,"b":3,"c":2,"d":3}');
});

test('overwriting is possible, but only the version that was shown', async ({ at }) => {
    await order('set', { path: '/edit/over', data: 'first' });
    const page = await at('tree/edit/over');
    await press(page, 'Edit');
    await editor(page, '/edit/over').fill('mine');
    await press(page, 'Review');
    await order('set', { path: '/edit/over', data: 'second' });
    await press(page, 'Save');
    const overwrite = page.getByRole('button', { name: /^Overwrite version/ });
    await expect(overwrite).toBeVisible();
    await order('set', { path: '/edit/over', data: 'third' });
    await overwrite.click();
    await expect(page.getByLabel('Theirs', { exact: true })).toHaveText('third');
    await overwrite.click();
    await expect(page.getByText('Saved /edit/over')).toBeVisible();
    expect((await order('get', { path: '/edit/over' })).data).toBe('mine');
});

test('an open editor says that the node has changed meanwhile', async ({ at }) => {
    await order('set', { path: '/edit/notice', data: 'before' });
    const page = await at('tree/edit/notice');
    await press(page, 'Edit');
    await editor(page, '/edit/notice').fill('mine');
    await order('set', { path: '/edit/notice', data: 'theirs' });
    await expect(page.getByText('This node has changed')).toBeVisible();
    await expect(editor(page, '/edit/notice')).toHaveValue('mine');
});

test('a node is created, and deleted with all below it once its name is written out', async ({ at }) => {
    await order('set', { path: '/edit/parent', data: '' });
    const page = await at('tree/edit/parent');
    await press(page, 'New child');
    await page.getByLabel('Name', { exact: true }).fill('child');
    await page.getByLabel('Data', { exact: true }).last().fill('hello');
    await press(page, 'Create');
    await expect(page).toHaveURL(/#\/tree\/edit\/parent\/child$/);
    await expect(data(page)).toContainText('hello');
    expect((await order('get', { path: '/edit/parent/child' })).data).toBe('hello');

    await page.keyboard.press('u');
    await expect(page).toHaveURL(/#\/tree\/edit\/parent$/);
    await expect(row(page, '/edit/parent')).toHaveAttribute('aria-selected', 'true');
    await press(page, 'Delete');
    const dialog = page.getByRole('dialog');
    await expect(dialog).toContainText('2 nodes');
    const button = dialog.getByRole('button', { name: 'Delete all' });
    await expect(button).toBeDisabled();
    await dialog.getByRole('textbox').fill('parent');
    await button.click();
    await expect(page).toHaveURL(/#\/tree\/edit$/);
    await expect(row(page, '/edit/parent')).toHaveCount(0);
    await expect(order('get', { path: '/edit/parent' })).rejects.toThrow('NoNode');
});

test('a new node gets the access control list of its parent', async ({ at }) => {
    await order('set', { path: '/edit/protected', data: '' });
    const page = await at('tree/edit/protected');
    await press(page, 'Edit the access control list');
    await page.getByRole('dialog').getByRole('checkbox', { name: 'write' }).uncheck();
    await page.getByRole('dialog').getByRole('button', { name: 'Save' }).click();
    const granted = page.getByRole('table', { name: 'Access control list' }).locator('.has');
    await expect(granted).toHaveText(['c', 'd', 'r', 'a']);
    await press(page, 'New child');
    await page.getByLabel('Name', { exact: true }).fill('child');
    await page.getByLabel('Data', { exact: true }).last().fill('inherits');
    await press(page, 'Create');
    await expect(data(page)).toContainText('inherits');
    await expect(granted).toHaveText(['c', 'd', 'r', 'a']);
});

test('the access control list is edited under its version', async ({ at }) => {
    await order('set', { path: '/edit/acl', data: '' });
    const page = await at('tree/edit/acl');
    await press(page, 'Edit the access control list');
    const dialog = page.getByRole('dialog');
    await dialog.getByRole('checkbox', { name: 'delete' }).uncheck();
    await dialog.getByRole('button', { name: 'Save' }).click();
    await expect(page.getByRole('table', { name: 'Access control list' }).locator('.has')).toHaveText([
        'c',
        'r',
        'w',
        'a',
    ]);
    await expect(page.getByRole('region', { name: 'Stat' }).locator('dd[data-of=aversion]')).toHaveText('1');
});

test('no write reaches a node that has replaced the shown one, though its version is the same', async ({ at }) => {
    const path = '/edit/replaced';
    await order('replace', { path, data: 'first' });
    const page = await at(`tree${path}`);
    await press(page, 'Edit');
    await editor(page, path).fill('mine');
    await order('replace', { path, data: 'second' });
    for (const button of ['Review', 'Save']) await press(page, button);
    await expect(page.getByRole('region', { name: 'Conflict' })).toContainText('deleted and created again');
    expect(await order('get', { path })).toEqual({ data: 'second', version: 0 });

    const dialog = page.getByRole('dialog');
    for (const [open, write] of [['Edit the access control list', 'Save'], ['Move', 'Move']]) {
        await press(page, open);
        if (open === 'Move') await dialog.getByLabel('Target path').fill('/edit/moved');
        await order('replace', { path, data: open });
        await press(dialog, write);
        await expect(dialog.getByRole('alert')).toContainText('BadVersion');
        await press(dialog, 'Cancel');
    }
});
