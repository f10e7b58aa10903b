// The undo of a delete. The server rebuilds deleted nodes from its archive and its transaction log, which may not reach
// back far enough. So it rebuilds them once before the delete, and the dialog says whether that has worked.

import { get, getSlowly } from './api.js';
import { note } from './dialog.js';
import { h, loading } from './dom.js';
import { parentOf, pastAddress, treeAddress } from './format.js';
import { undo } from './past.js';

const lasting = (node) => node.kind !== 'ephemeral';
const hasChildren = (node) => node.num_children > 0;

export class DeleteUndo {
    /// For the dialog. It sends a `change` event when `checked` becomes true.
    element = h('div', { 'aria-live': 'polite' }, loading('Checking whether an undo is possible'));
    checked = false;
    #zxid_before = null; // null: there is no undo

    /// `nodes` are the siblings that are about to be deleted: {path, kind, czxid, num_children}.
    constructor(nodes) {
        this.#check(nodes);
    }

    /// Says that `what` was deleted, with an Undo button if that can work. After a failure, the button retries the
    /// remaining nodes. `wrote()` is called after each attempt.
    offer(what, deleted, wrote) {
        const rest = this.#zxid_before === null ? [] : deleted.filter(lasting);
        const click = async () => {
            button.disabled = true;
            try {
                for (; rest.length; rest.shift()) await this.#restore(rest[0]);
                button.closest('.note').remove();
                note(`Restored ${what}${deleted.every(lasting) ? '' : ', except the ephemeral ones'}`);
            } catch (error) {
                note(`Cannot restore ${rest[0].path}: ${error.message}`, 'bad');
                button.disabled = false;
            }
            wrote();
        };
        const button = h('button.small', { type: 'button', on: { click } }, 'Undo');
        note(`Deleted ${what}`, 'good', rest.length ? button : null);
    }

    async #check(nodes) {
        try {
            this.#zxid_before = await restorableZxid(nodes);
            const complete = nodes.every(lasting) && !nodes.some(hasChildren);
            this.element.replaceChildren(h('p.hint', 'You can undo this.', !complete && ' Ephemeral nodes stay deleted.'));
        } catch (error) {
            this.element.replaceChildren(h('p.notice', h('b', 'This delete is final.'), ` There is no undo: ${error.message}.`));
        }
        this.checked = true;
        this.element.dispatchEvent(new Event('change', { bubbles: true }));
    }

    async #restore(node) {
        const { path, czxid } = node;
        const { changes } = await getSlowly(pastAddress(path), { at: this.#zxid_before, grouped: true });
        const change = changes.findLast((one) => one.path === path && one.czxid && one.czxid === (czxid ?? one.czxid));
        if (!change) throw new Error('the change log does not have this delete');
        const before = hasChildren(node) ? change.zxid_before : `0x${(BigInt(change.zxid) - 1n).toString(16)}`;
        await undo(path, before, change.zxid);
    }
}

/// A recent zxid at which the server can rebuild the nodes. If it cannot restore them, throws the reason.
async function restorableZxid(nodes) {
    if (!nodes.some(lasting)) throw new Error('only its session can create an ephemeral node');
    const parent = parentOf(nodes[0].path);
    const [{ acl }, { zxid }] = await Promise.all([
        get(treeAddress(parent), { limit: 1, data_max: 0 }),
        get(pastAddress(nodes.length === 1 ? nodes[0].path : parent), { at: '0s', shallow: !nodes.some(hasChildren) }),
    ]);
    if (acl?.length && !acl.some(({ perms }) => perms.includes('c')))
        throw new Error(`the ACL of ${parent} does not allow creating nodes`);
    return zxid;
}
