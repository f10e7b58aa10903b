// Shows and edits a node's access control list.

import { get, put } from './api.js';
import { formDialog } from './dialog.js';
import { h, iconButton } from './dom.js';
import { aclAddress, treeAddress, unchanged } from './format.js';

const PERMISSIONS = [
    ['c', 'create'],
    ['d', 'delete'],
    ['r', 'read'],
    ['w', 'write'],
    ['a', 'admin'],
];
const SCHEMES = ['world', 'digest', 'ip', 'x509', 'auth', 'sasl', 'token'];
const textOf = (entries) => entries.map(({ scheme, id, perms }) => `${scheme}:${id}:${perms}`).join(',');

export function aclView(entries) {
    return h(
        'table.acl',
        { 'aria-label': 'Access control list' },
        h(
            'tbody',
            entries.map((entry) =>
                h(
                    'tr',
                    h('td', h('code', `${entry.scheme}:${entry.id}`)),
                    h(
                        'td.right',
                        PERMISSIONS.map(([letter, name]) => {
                            const has = entry.perms.includes(letter);
                            return h(
                                'span.permission',
                                { class: has ? 'has' : '', title: has ? name : `not ${name}` },
                                letter,
                            );
                        }),
                    ),
                ),
            ),
        ),
    );
}

/// Input fields for the entries of an ACL. `value` has the edited entries.
export function aclFields(entries) {
    const list = h('div.acl-rows');
    const add = (entry) => {
        const scheme = h('input', {
            type: 'text',
            value: entry.scheme,
            'aria-label': 'Scheme',
            list: 'acl-schemes',
            spellcheck: 'false',
        });
        const id = h('input', {
            type: 'text',
            value: entry.id,
            'aria-label': 'Id',
            spellcheck: 'false',
            autocomplete: 'off',
        });
        const boxes = PERMISSIONS.map(([letter, name]) =>
            h('input', { type: 'checkbox', checked: entry.perms.includes(letter), 'aria-label': name }),
        );
        const row = h(
            'div.acl-row',
            scheme,
            id,
            h(
                'span.boxes',
                boxes.map((box, i) => h('label', { title: PERMISSIONS[i][1] }, box, PERMISSIONS[i][0])),
            ),
            iconButton('trash', 'Remove this entry', () => {
                row.remove();
                list.dispatchEvent(new Event('input', { bubbles: true }));
            }),
        );
        row.value = () => ({
            scheme: scheme.value.trim(),
            id: id.value.trim(),
            perms: PERMISSIONS.map(([letter]) => letter)
                .filter((_, i) => boxes[i].checked)
                .join(''),
        });
        list.append(row);
    };
    entries.forEach(add);
    const more = h(
        'button.small',
        { type: 'button', on: { click: () => add({ scheme: 'digest', id: '', perms: 'cdrwa' }) } },
        'Add an entry',
    );
    const element = h(
        'div.stack',
        h(
            'datalist',
            { id: 'acl-schemes' },
            SCHEMES.map((scheme) => h('option', { value: scheme })),
        ),
        list,
        h('div', more),
    );
    return {
        element,
        get value() {
            return [...list.children].map((row) => row.value());
        },
        set value(others) {
            list.replaceChildren();
            others.forEach(add);
        },
        get text() {
            return textOf(this.value);
        },
    };
}

export function editAcl(path, node) {
    const acl = aclFields(node.acl);
    const base = unchanged(node.stat, node.stat.aversion);
    const theirs = h('div.trouble');
    const hint = h(
        'p.hint',
        'The id of a digest entry is user:base64(SHA-1(user:password)). Saving replaces the whole list, ',
        'unless somebody has changed it meanwhile. The ACLs of the nodes below do not change.',
    );
    let warned_of = null; // the list that would shut the user out

    /// True if the node has the edited list, as after a save that got no answer.
    async function compareWithTheirs() {
        const now = await get(treeAddress(path), { limit: 1, data_max: 0 });
        if (!now.readable) return false;
        if (now.stat.czxid === base.czxid && textOf(now.acl) === acl.text) return true;
        Object.assign(base, unchanged(now.stat, now.stat.aversion));
        theirs.replaceChildren(h('p.notice', 'The node now has this list. Save again to replace it.'), aclView(now.acl));
        return false;
    }
    return formDialog(`ACL of ${path}`, [acl.element, hint, theirs], {
        button: 'Save',
        kind: 'wide',
        fields: { ACL: acl },
        base,
        ready: () => acl.value.length > 0,
        act: async () => {
            try {
                await put(aclAddress(path), { acl: acl.value, keep_access: warned_of !== acl.text, ...base });
            } catch (error) {
                if (error.code === 'ShutsOut') {
                    warned_of = acl.text;
                    error.message += '. Nothing was changed. If you mean it, save again';
                }
                if (error.code !== 'BadVersion' || !(await compareWithTheirs())) throw error;
            }
            return true;
        },
    });
}
