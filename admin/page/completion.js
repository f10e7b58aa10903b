// Completion of paths in a text field. The browser lists the candidates; Tab adds what they have in common.

import { get } from './api.js';
import { h } from './dom.js';
import { parentOf, treeAddress, visible } from './format.js';
import { throttled } from './poll.js';

const CANDIDATES = 50;
const PAUSE_MS = 150;
let lists = 0;

/// Returns the list of candidates, which must be put into the document.
export function completePaths(field) {
    const list = h('datalist', { id: `paths-${++lists}` });
    let known = { typed: null };
    const look = throttled(PAUSE_MS, async () => {
        const typed = field.value;
        const { paths, all } = await candidatesOf(typed);
        if (typed !== field.value || document.activeElement !== field) return;
        known = { typed, common: all ? commonStart(paths.filter((path) => path.startsWith(typed))) : '' };
        list.replaceChildren(...paths.map((path) => h('option', { value: path, label: visible(path) })));
        if (paths.length) field.setAttribute('list', list.id);
        else field.removeAttribute('list');
    });
    field.addEventListener('input', look);
    field.addEventListener('blur', () => list.replaceChildren()); // the next user of the tab must not see them
    field.addEventListener('keydown', (event) => {
        if (event.key !== 'Tab' || event.shiftKey) return;
        if (known.typed !== field.value || known.common.length <= field.value.length) return;
        event.preventDefault();
        field.value = known.common;
        field.dispatchEvent(new Event('input', { bubbles: true }));
    });
    return list;
}

/// A node with children ends in a slash. `all` is false if there are more.
async function candidatesOf(typed) {
    if (!typed.startsWith('/')) return { paths: [] };
    const start = typed.slice(typed.lastIndexOf('/') + 1).replace(/[*?[\\]/g, '\\$&');
    const wanted = { filter: `${start}*`, match: 'glob', limit: CANDIDATES, data_max: 0 };
    try {
        const { items, next } = (await get(treeAddress(parentOf(typed)), wanted)).children;
        return { paths: items.map((item) => item.path + (item.num_children ? '/' : '')), all: !next };
    } catch {
        return { paths: [] }; // what is half typed need not exist
    }
}

function commonStart([first = '', ...others]) {
    let length = first.length;
    for (const other of others) while (!other.startsWith(first.slice(0, length))) --length;
    return first.slice(0, length);
}
