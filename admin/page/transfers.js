// Copy, move, import and export of subtrees.

import { fetchLines, get, postSlowly, saveFile } from './api.js';
import { completePaths } from './completion.js';
import { formDialog, note } from './dialog.js';
import { h } from './dom.js';
import { childOf, count, nameOf, nodes, transferAddress, treeAddress } from './format.js';

const EXPORTED = { recursive: true, data: true, acl: true };
const DATA_MAX = 64 << 20;
const EXISTING = [
    ['fail', 'import nothing'],
    ['skip', 'leave it as it is'],
    ['overwrite', 'overwrite its data and ACL'],
];

function targetField(value) {
    const field = h('input', { type: 'text', value, spellcheck: 'false', autocomplete: 'off', autocapitalize: 'off' });
    const ready = () => /^\/$|^(\/[^/]+)+$/.test(field.value);
    return { field, ready, element: [h('label', 'Target path', field), completePaths(field)] };
}

function choice(title) {
    const box = h('input', { type: 'checkbox' });
    return { box, element: h('label.choice', box, title) };
}

const countersChoice = () => choice('even if sequence numbers may then repeat');
const openChoice = () => choice('even if open nodes then leave their tenant');

function told(verb, { path, written, skipped, ephemerals, warnings = [] }) {
    const left = [skipped && `${count(skipped)} existing`, ephemerals && `${count(ephemerals)} ephemeral`];
    const without = skipped || ephemerals ? `; left out: ${left.filter(Boolean).join(', ')}` : '';
    note([`${verb} ${nodes(written)} to ${path}${without}`, ...warnings].join('; '));
    return path;
}

/// Like the next two functions, resolves to the target's path, or undefined if the user cancelled.
export function copyTree(path) {
    const { field, ready, element } = targetField(`${path}-copy`);
    const hint = h(
        'p.hint',
        'The node and all below it are copied with their ACLs, except ephemeral nodes. ',
        'An open subtree gets the ACL of its new parent.',
    );
    const behind = countersChoice();
    const open = openChoice();
    const body = () => ({ to: field.value, allow_counters_behind: behind.box.checked, leave_open: open.box.checked });
    return formDialog(`Copy ${path}`, h('div.stack', element, hint, behind.element, open.element), {
        fields: { Target: field },
        button: 'Copy',
        ready,
        act: async () => told('Copied', await postSlowly(transferAddress('copy', path), body())),
    });
}

export function moveTree(path, { czxid }) {
    const { field, ready, element } = targetField(path);
    const parts = choice('in several transactions, if one is too small');
    const behind = countersChoice();
    const open = openChoice();
    const content = h(
        'div.stack',
        element,
        h('p.hint', 'The node and all below it are recreated at the target and deleted here. Versions and times start again.'),
        parts.element,
        behind.element,
        open.element,
    );
    const body = () => ({
        to: field.value,
        in_parts: parts.box.checked,
        allow_counters_behind: behind.box.checked,
        leave_open: open.box.checked,
        czxid,
    });
    return formDialog(`Move ${path}`, content, {
        fields: { Target: field },
        button: 'Move',
        danger: true,
        ready: () => ready() && field.value !== path,
        act: async () => told('Moved', await postSlowly(transferAddress('move', path), body())),
    });
}

export function importTree(parent) {
    const { field, ready, element } = targetField('');
    const file = h('input', { type: 'file' });
    file.addEventListener('change', () => {
        if (file.files[0] && !field.value) field.value = childOf(parent, file.files[0].name.replace(/(\.incomplete)?\.[^.]*$/, ''));
    });
    const existing = h(
        'select',
        EXISTING.map(([value, title]) => h('option', { value }, title)),
    );
    const incomplete = choice('even if the export is incomplete');
    const behind = countersChoice();
    const open = openChoice();
    const content = h(
        'div.stack',
        h('label', 'File, from Export or from zabctl export', file),
        element,
        h('p.hint', 'The first node of the file goes to this path, and the others below it.'),
        h('label', 'If a node exists', existing),
        incomplete.element,
        behind.element,
        open.element,
    );
    const query = () => ({
        existing: existing.value,
        incomplete: incomplete.box.checked,
        allow_counters_behind: behind.box.checked,
        leave_open: open.box.checked,
    });
    const where = () => `${transferAddress('import', field.value)}?${new URLSearchParams(query())}`;
    return formDialog(`Import a subtree at ${parent}`, content, {
        fields: { Target: field },
        button: 'Import',
        ready: () => file.files.length > 0 && ready(),
        act: async () => told('Imported', await postSlowly(where(), file.files[0])),
    });
}

function save(path, lines, end) {
    const incomplete = end.hidden_by_acls;
    saveFile(lines, end, `${nameOf(path).replace('/', 'root')}${incomplete ? '.incomplete' : ''}.ndjson`);
    if (incomplete) note(`The export of ${path} is incomplete: ACLs hide nodes or password digests from you`, 'bad');
}

export async function exportTree(path) {
    const { lines, end } = await fetchLines(treeAddress(path), EXPORTED);
    save(path, [lines], end);
}

/// Saves what an export of `parent` would be if it had no other children.
export async function exportChildren(parent, children) {
    const { path, kind, ttl_ms, session, stat, data, acl } = await get(treeAddress(parent), {
        limit: 1,
        data_max: DATA_MAX,
    });
    const parts = [`${JSON.stringify({ acl, data, kind, path, session, stat, ttl_ms })}\n`];
    const total = { end: true, nodes: 1 };
    if (!stat || acl.some(({ scheme, id }) => scheme === 'digest' && id.endsWith(':x'))) total.hidden_by_acls = true;
    for (const child of children) {
        const { lines, end } = await fetchLines(treeAddress(child.path), EXPORTED);
        parts.push(lines);
        Object.assign(total, end, { nodes: total.nodes + end.nodes });
    }
    save(parent, parts, total);
}
