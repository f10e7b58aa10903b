// The undo of a delete. The server rebuilds deleted nodes from its archive and its transaction log, which may not reach
// back far enough. So it rebuilds them once before the delete, and the dialog says whether that has worked.
// The undo then creates them like any client, so ACLs and quotas are checked too.

import { fetchLines, get, getSlowly } from './api.js';
import { note } from './dialog.js';
import { h, loading } from './dom.js';
import { isAtOrBelow, nameOf, parentOf, pastAddress, treeAddress } from './format.js';
import { undo } from './past.js';

const QUOTAS = '/zookeeper/quota';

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
    checkAcl({ path: parent, acl });
    for (const { path } of nodes.filter(hasChildren))
        (await readSubtree(path, { acl: true })).filter(({ stat }) => stat && hasChildren(stat)).forEach(checkAcl);
    await checkQuotas(nodes);
    return zxid;
}

async function readSubtree(path, parts) {
    const { lines } = await fetchLines(treeAddress(path), { recursive: true, ...parts });
    return (await lines.text()).trimEnd().split('\n').map((line) => JSON.parse(line));
}

/// Throws unless all who may delete the node's children may also create them.
function checkAcl({ path, acl }) {
    const having = (permission) => (acl ?? []).filter(({ perms }) => perms.includes(permission));
    const mayCreate = ({ scheme, id }) =>
        having('c').some((entry) => entry.scheme === 'world' || (entry.scheme === scheme && entry.id === id));
    if (!having('d').every(mayCreate)) throw new Error(`the ACL of ${path} allows deleting nodes, but not creating them`);
}

/// Throws if the nodes count for a hard quota that is exceeded.
async function checkQuotas(nodes) {
    const stored = await readSubtree(QUOTAS, { data: true }).catch((error) => {
        if (error.code === 'NoAuth') return []; // an ACL may hide the quotas, and most trees have none
        throw error;
    });
    const texts = new Map(stored.map(({ path, data }) => [path, String(data?.value)]));
    const figure = (path, name) => Number(texts.get(path)?.match(`${name}=(\\d+)`)?.[1]);
    for (const limits of texts.keys()) {
        if (nameOf(limits) !== 'zookeeper_limits') continue;
        const top = parentOf(limits).slice(QUOTAS.length);
        const exceeds = (used, limit) => figure(`${parentOf(limits)}/zookeeper_stats`, used) > figure(limits, limit);
        const applies = ({ path }) => isAtOrBelow(path, top) || isAtOrBelow(top, path);
        if ((exceeds('count', 'countHardLimit') || exceeds('bytes', 'byteHardLimit')) && nodes.some(applies))
            throw new Error(`${top} exceeds its hard quota`);
    }
}
