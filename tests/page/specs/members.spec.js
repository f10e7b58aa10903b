// Changing the members from the ensemble view.

import { expect, keep, order, test } from '../stage.js';

test('an operator removes a server and adds it again, after seeing the checks', async ({ at }) => {
    const page = await at('ensemble', { server: 1 });
    const dialog = page.getByRole('dialog');
    const press = (name) => page.getByRole('button', { name, exact: true }).click();
    const card = page.getByRole('region', { name: 'Server 3', exact: true });

    await press('Change members');
    await dialog.getByRole('combobox').selectOption('3');
    await press('Check');
    await expect(dialog).toContainText('needs write permission on /zookeeper/config');
    const { lines } = await order('permit_changes');
    await press('Check');
    await expect(dialog).toContainText('a quorum after step 1: 2 of 2 participants serve');
    await press('Apply these steps');
    await expect(dialog).toBeHidden();
    await expect(card).toBeHidden();

    await press('Change members');
    await dialog.getByRole('textbox').fill('<b>zk4</b>');
    await press('Check');
    await expect(dialog).toContainText('<b>zk4</b> is not one server');
    await dialog.getByRole('textbox').fill(lines[2]);
    await press('Check');
    await expect(dialog).toContainText('step 2 would make server.3 a participant');
    await keep(page, 'members');
    await press('Apply these steps');
    await expect(card).toContainText('follower');
});
