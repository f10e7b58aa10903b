// Dialogs to create and delete nodes.

import { aclFields } from './acl.js';
import { get, post, removeSlowly } from './api.js';
import { DeleteUndo } from './delete_undo.js';
import { confirmAction, formDialog } from './dialog.js';
import { breakable, h } from './dom.js';
import { bytes, childOf, count, nameOf, nodes, parentOf, spaced, treeAddress, visible } from './format.js';

const LISTED = 10;

/// Resolves to the new node's path, or undefined if the user cancelled.
export function createChild(parent) {
    const name = h('input', { type: 'text', autofocus: true, spellcheck: 'false', autocomplete: 'off', name: 'name' });
    const mode = h(
        'select',
        { name: 'mode' },
        ['persistent', 'container', 'ttl'].map((one) => h('option', { value: one }, one)),
    );
    const sequential = h('input', { type: 'checkbox', name: 'sequential' });
    const ttl = h('input', { type: 'number', min: 1, value: 3600000, name: 'ttl' });
    const data = h('textarea', { rows: 6, spellcheck: 'false', name: 'data' });
    const acl = aclFields([]);
    const ttl_field = h('label', { hidden: true }, 'Time to live, ms', ttl);
    mode.addEventListener('change', () => {
        ttl_field.hidden = mode.value !== 'ttl';
        sequential.disabled = mode.value === 'container';
    });
    const content = h(
        'div.stack',
        h('label', 'Name', name),
        h(
            'div.columns',
            h('label', 'Kind', mode),
            ttl_field,
            h('label.choice', sequential, 'sequential: the server appends a number'),
        ),
        h('label', 'Data', data),
        h(
            'details',
            h('summary', 'Access'),
            h('p.hint', 'Without an entry, the node gets the ACL of its parent.'),
            acl.element,
        ),
    );
    return formDialog(`New node below ${parent}`, content, {
        button: 'Create',
        fields: { Name: name, Kind: mode, TTL: ttl, Sequential: sequential, ACL: acl, Data: data },
        ready: () => sequential.checked || /^[^/]+$/.test(name.value),
        act: async () => {
            const body = {
                data: { format: 'text', value: data.value },
                mode: mode.value,
                sequential: sequential.checked && mode.value !== 'container',
            };
            if (acl.value.length > 0) body.acl = acl.value;
            if (mode.value === 'ttl') body.ttl_ms = Number(ttl.value);
            return (await post(treeAddress(childOf(parent, name.value)), body)).path;
        },
    });
}

/// A node without children is deleted only if it still has this version.
async function deleteShown({ path, czxid, version, num_children }) {
    const recursive = num_children > 0;
    await removeSlowly(treeAddress(path), { czxid, recursive, version: recursive ? -1 : (version ?? -1) });
}

/// Resolves to true if the node was deleted. If it has children, they are deleted too, and the user must type its name
/// first. `wrote()` is called after an undo.
export function deleteNode(node, wrote) {
    const { path, kind, stat } = node;
    const shown = { ...stat, path, kind };
    const undo = new DeleteUndo([shown]);
    const ready = () => undo.checked;
    const act = async () => {
        await deleteShown(shown);
        undo.offer(path, [shown], wrote);
        return true;
    };
    if (stat.num_children === 0) {
        const effect = ` and its ${bytes(stat.data_length)} of data will be deleted, if it still has version ${stat.version}.`;
        const explanation = [h('p', h('code', breakable(path)), effect), undo.element];
        return confirmAction(`Delete ${nameOf(path)}`, explanation, { button: 'Delete', ready, act });
    }
    const size = h('span.quiet', 'Counting the nodes below');
    get(treeAddress(path), { size: true }).then(
        (below) => {
            size.className = '';
            const least = below.complete ? '' : 'At least ';
            const ephemerals = `${count(below.ephemerals)} of them ephemeral`;
            size.textContent = `${least}${count(below.nodes)} nodes, ${ephemerals}, ${bytes(below.bytes)}.`;
        },
        (error) => {
            size.textContent = visible(error.message);
        },
    );
    return confirmAction(
        `Delete ${spaced(nameOf(path))} and all nodes below`,
        h('div.stack', h('p', h('code', breakable(path)), ' and all nodes below it will be deleted.'), h('p', size), undo.element),
        { button: 'Delete all', typed: nameOf(path), ready, act },
    );
}

/// `rows` are items of a list of children. After a failure, the button retries the remaining rows.
export async function deleteChildren(rows, wrote) {
    const undo = new DeleteUndo(rows);
    const deleted = [];
    const deep = rows.some((row) => row.num_children > 0);
    const rest = [...rows];
    const progress = h('p.quiet', { role: 'status' });
    const line = (row) =>
        h('li', h('code', breakable(row.path)), row.num_children > 0 && ` and all below (children: ${count(row.num_children)})`);
    const list = h(
        'ul.plain',
        rows.slice(0, LISTED).map(line),
        rows.length > LISTED && h('li.quiet', `and ${count(rows.length - LISTED)} more`),
    );
    const title = `Delete ${nodes(rows.length)}${deep ? ' and all nodes below' : ''}`;
    await confirmAction(title, [list, undo.element, progress], {
        button: deep ? 'Delete all' : 'Delete',
        typed: deep ? 'delete' : null,
        ready: () => undo.checked,
        act: async () => {
            while (rest.length && progress.isConnected) {
                try {
                    await deleteShown(rest[0]);
                    deleted.push(rest[0]);
                } catch (error) {
                    if (error.status !== 404) throw error;
                }
                rest.shift();
                progress.textContent = `${count(rows.length - rest.length)} of ${count(rows.length)} are deleted.`;
            }
        },
    });
    if (deleted.length) undo.offer(`${nodes(deleted.length)} below ${parentOf(rows[0].path)}`, deleted, wrote);
}
