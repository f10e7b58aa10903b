// The change history of a subtree, and reverting the subtree to an earlier point in time.

import { getSlowly, postSlowly } from './api.js';
import { formDialog, note } from './dialog.js';
import { diffView } from './diff.js';
import { errorBox, h, loading } from './dom.js';
import { changelogAddress, count, nodes, pastAddress, time, undoAddress, zone } from './format.js';
import { typedMoment } from './moments.js';
import { MissingNote, serverMark } from './servers.js';
import { Table } from './table.js';

const ROWS = 100;
const UNDONE = { created: 'is deleted', deleted: 'is created again' };

const total = (rows) => (rows > ROWS ? `${count(rows)}, of which ${ROWS} are shown` : count(rows));

function table(label, columns, rows) {
    const made = new Table(columns, { key: (row) => row, label });
    made.update(rows);
    return made.element;
}

function changesView(past, choose) {
    const button = (change) =>
        h('button.small', { type: 'button', on: { click: () => choose(change.zxid_before) } }, 'Before this');
    const columns = [
        { title: 'Time', cell: (change) => time(change.time_ms) },
        { title: 'Operation', cell: ({ operation, nodes: n }) => (n > 1 ? `${operation}, ${nodes(n)}` : operation) },
        { title: 'Node', cell: (change) => change.path, wide: true },
        { title: 'User or session', cell: (change) => h('span', change.user ?? change.session, ' ', serverMark(change.server)) },
        { title: 'Go back', cell: button },
    ];
    const shown = past.changes.slice(-ROWS).reverse();
    const missing = new MissingNote();
    missing.show(past.missing, 'No user names');
    return [
        h('p.hint', `Changes from ${past.zxid ?? past.zxid_begin} to ${past.zxid_end}: ${total(past.changes_total)}`),
        table('Changes', columns, shown),
        missing.element,
        ...(past.gaps ?? []).map(({ after, up_to }) => h('p.notice', `The changes after ${after} up to ${up_to} are unknown.`)),
    ];
}

function effectOf({ path, what, then, now }) {
    if ((now ?? then).ephemeral) return 'is ephemeral, and is left out';
    if (!what.includes('data')) return UNDONE[what] ?? 'gets its former ACL';
    return h(
        'details',
        h('summary', what === 'data' ? 'gets its former data' : 'gets its former data and ACL'),
        diffView(now.data.value, then.data.value, `Data of ${path}`),
    );
}

function differencesView(past) {
    const columns = [
        { title: 'Node', cell: (one) => one.path },
        { title: 'When reverted', cell: effectOf, wide: true },
    ];
    return [
        h('p.hint', `Nodes that differ: ${total(past.differences_total)}`),
        table('Differences', columns, past.differences.slice(0, ROWS)),
    ];
}

/// Names the point in time that the dialog shows, which is the target of "Revert".
function momentView({ ms }, { archive_begin_ms, limited_by, begin_ms }) {
    if (limited_by === 'log' && begin_ms) return h('p', `Since ${time(begin_ms)}, where the server’s log begins`);
    if (archive_begin_ms) return h('p', `As of ${time(archive_begin_ms)}, where the archive begins`);
    return ms === undefined ? '' : h('p', `As of ${time(ms, ms % 1000 !== 0)}`);
}

/// Reverts the subtree to the zxid `to`. Fails if it was written after `unchanged_since`.
export async function undo(path, to, unchanged_since) {
    const { notes } = await postSlowly(undoAddress(path), { to, unchanged_since, in_parts: true });
    notes.forEach((text) => note(text, 'bad'));
}

/// Resolves to true if the user has reverted the subtree.
export function showHistory(path) {
    const field = h('input', { type: 'text', autocomplete: 'off', placeholder: '10m, 15:00, yesterday, or a zxid' });
    const view = h('div.stack');
    let shown = null; // {at, past}

    async function load(at) {
        field.value = at;
        view.replaceChildren(loading('Loading the change log'));
        try {
            const moment = typedMoment(at);
            // A list of changes needs only the log. An earlier state needs the archive too.
            const past = await (moment.at
                ? getSlowly(pastAddress(path), { at: moment.at, grouped: true })
                : getSlowly(changelogAddress(path), { since: '1h', limit: ROWS }));
            if (at !== field.value) return;
            shown = { at, past };
            view.replaceChildren(momentView(moment, past), ...changesView(past, load));
            if (moment.at) view.append(...differencesView(past));
        } catch (error) {
            if (at !== field.value) return;
            shown = null;
            view.replaceChildren(errorBox(error));
        }
        view.dispatchEvent(new Event('change', { bubbles: true }));
    }

    async function revert() {
        await undo(path, shown.past.zxid, shown.past.zxid_end);
        note(`Reverted ${path}`);
        return true;
    }

    field.addEventListener('keydown', (event) => {
        if (event.key !== 'Enter') return;
        event.preventDefault(); // Enter only previews, and must not write
        load(field.value);
    });
    load('');
    const label = h('label', `Point in time (Enter previews it; times are in ${zone(Date.now())})`, field);
    return formDialog(`Change log of ${path}`, h('div.stack', label, view), {
        button: 'Revert',
        danger: true,
        kind: 'wide',
        ready: () => Boolean(shown?.at.trim()) && shown.at === field.value && shown.past.differences_total > 0,
        act: revert,
    });
}
