// Shows a node's stat, and defines the table of its children.

import { breakable, flash, h, patch } from './dom.js';
import { ago, bytes, count, nodeLink, sessionLink, shortTime, time, zxidWords } from './format.js';

/// Fills the list. With `same_node`, values that changed since the last call are highlighted.
export function fillStat(list, { stat, session }, same_node) {
    const rows = [
        ['version', count(stat.version), 'Number of changes of the data'],
        ['cversion', count(stat.cversion), 'Number of changes of the list of children'],
        ['aversion', count(stat.aversion), 'Number of changes of the ACL'],
        ['data', bytes(stat.data_length), `${count(stat.data_length)} bytes`],
        ['children', count(stat.num_children), ''],
        [
            'owner',
            session ? h('a.mono', { href: sessionLink(session) }, session) : 'none',
            'The session that owns an ephemeral node',
        ],
        ['created', when(stat.ctime_ms), ''],
        ['modified', when(stat.mtime_ms), ''],
        ['czxid', zxid(stat.czxid), 'The transaction that created the node'],
        ['mzxid', zxid(stat.mzxid), 'The last transaction that changed its data'],
        ['pzxid', zxid(stat.pzxid), 'The last transaction that created or deleted a child'],
    ];
    const old = new Map(
        [...list.children].filter((one) => one.tagName === 'DD').map((one) => [one.dataset.of, one.dataset.is]),
    );
    patch(
        list,
        rows.flatMap(([name, value, title]) => {
            const cell = h('dd', { data: { of: name } }, value);
            cell.dataset.is = value instanceof Node && value.dataset.is ? value.dataset.is : cell.textContent;
            if (same_node && old.get(name) !== cell.dataset.is) flash(cell);
            return [h('dt', { title }, name), cell];
        }),
    );
}

function when(ms) {
    if (!ms) return '–'; // the root and the nodes below /zookeeper have no times
    return h(
        'span',
        { data: { is: String(ms) }, title: `${ms} ms since 1970` },
        time(ms, true),
        ' ',
        h('span.quiet.small', ago(ms)),
    );
}

function zxid(hex) {
    return h(
        'span',
        { data: { is: hex }, title: zxidWords(hex) },
        h('code', hex ?? '–'),
        ' ',
        hex ? h('span.quiet.small', zxidWords(hex)) : '',
    );
}

/// Columns of the table of children. `by` is the order in the API.
export function childColumns() {
    return [
        {
            title: 'Name',
            wide: true,
            by: 'name',
            cell: (row) => h('span', kindMark(row), ' ', h('a.name', { href: nodeLink(row.path) }, breakable(row.name))),
        },
        { title: 'Children', right: true, by: 'children', cell: (row) => count(row.num_children) },
        { title: 'Data', right: true, by: 'size', cell: (row) => bytes(row.data_length) },
        { title: 'Version', right: true, by: 'version', cell: (row) => count(row.version) },
        {
            title: 'Modified',
            right: true,
            by: 'modified',
            cell: (row) => h('span', { title: time(row.mtime_ms || null, true) }, shortTime(row.mtime_ms)),
        },
    ];
}

/// The symbol of the node's kind. For an ephemeral node it is a link to its session.
function kindMark({ kind, session }) {
    if (!session) return h('span.kind', { class: kind, title: kind });
    const title = `${kind}, of session ${session}`;
    return h('a.kind', { class: kind, href: sessionLink(session), title, 'aria-label': title });
}
