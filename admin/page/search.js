// The search for nodes by name or path: substring, glob or regular expression.

import { get } from './api.js';
import { completePaths } from './completion.js';
import { breakable, empty, errorBox, h, loading } from './dom.js';
import { bytes, count, nodeLink, sessionLink, time, treeAddress } from './format.js';
import { navigate } from './navigation.js';
import { Table } from './table.js';

const PAGE = 100;
const MATCHES = [
    ['substring', 'substring'],
    ['glob', 'glob: * ?'],
    ['regex', 'regular expression'],
];
const PLACES = [
    ['name', 'in names'],
    ['path', 'in paths'],
];

export function open(shell, route) {
    const wanted = {
        q: route.query.get('q') ?? '',
        below: route.query.get('below') || '/',
        match: route.query.get('match') || 'substring',
        in: route.query.get('in') || 'name',
    };
    // No name has a slash.
    if (wanted.match !== 'regex' && wanted.q.includes('/')) wanted.in = 'path';
    const field = h('input', {
        type: 'search',
        value: wanted.q,
        'aria-label': 'Pattern',
        spellcheck: 'false',
        autocomplete: 'off',
    });
    const below = h('input', { type: 'text', value: wanted.below, 'aria-label': 'Below', spellcheck: 'false' });
    const choice = (label, options, value) =>
        h(
            'select',
            { 'aria-label': label, on: { change: () => go() } },
            options.map(([name, title]) => h('option', { value: name, selected: name === value }, title)),
        );
    const match = choice('Match', MATCHES, wanted.match);
    const place = choice('Search in', PLACES, wanted.in);
    const go = () => {
        const top = below.value.replace(/\/+$/, '') || '/';
        const query = { q: field.value, below: top, match: match.value, in: place.value };
        navigate(`#/search?${new URLSearchParams(query)}`);
    };
    const result = h('div');
    const status = h('div.status');
    shell.view.replaceChildren(
        h(
            'div.page',
            h('div.page-head', h('h1', 'Search')),
            h(
                'form.search-form',
                {
                    on: {
                        submit: (event) => {
                            event.preventDefault();
                            go();
                        },
                    },
                },
                field,
                match,
                place,
                h('label', 'below ', below),
                completePaths(below),
                h('button.primary', { type: 'submit' }, 'Search'),
            ),
            result,
            status,
        ),
    );
    const abort = new AbortController();
    // A glob has to match the whole path, but the user need not begin at the root.
    const floats = wanted.match === 'glob' && wanted.in === 'path' && /^(?!\/|\*\*)/.test(wanted.q);
    const search = floats ? `**/${wanted.q}` : wanted.q;
    const parameters = { search, match: wanted.match, in: wanted.in, limit: PAGE };
    shell.setAddress(treeAddress(wanted.below), wanted.q ? parameters : {});
    let found = [];
    let scanned = 0;
    let hidden = false;
    /// One request scans only a part of a large tree. So this continues until it has another page, or is stopped.
    async function look(cursor = null) {
        let goal = found.length + PAGE;
        const progress = h('span.quiet');
        const stop = h('button.small', { type: 'button', on: { click: () => (goal = 0) } }, 'Stop');
        status.replaceChildren(loading('Searching'), stop, progress);
        try {
            do {
                const part = { ...parameters, limit: goal - found.length, cursor };
                const answer = await get(treeAddress(wanted.below), part, abort.signal);
                found = [...found, ...answer.matches];
                scanned += answer.scanned;
                hidden ||= answer.hidden_by_acls;
                cursor = answer.next;
                progress.textContent = `${count(found.length)} found, ${count(scanned)} nodes searched`;
            } while (cursor && found.length < goal);
            draw(cursor);
        } catch (error) {
            if (!abort.signal.aborted) status.replaceChildren(errorBox(error, () => look(cursor)));
        }
    }

    const table = new Table(
        [
            {
                title: 'Node',
                wide: true,
                by: (row) => row.path,
                cell: (row) =>
                    h(
                        'span',
                        h('span.kind', { class: row.kind, title: row.kind }),
                        ' ',
                        h(
                            'a.name',
                            { href: nodeLink(row.path) },
                            h('span.quiet', breakable(row.path.slice(0, -row.name.length))),
                            h('wbr'),
                            marked(row.name, wanted),
                        ),
                    ),
            },
            { title: 'Children', right: true, by: (row) => row.num_children, cell: (row) => count(row.num_children) },
            { title: 'Data', right: true, by: (row) => row.data_length, cell: (row) => bytes(row.data_length) },
            {
                title: 'Owner',
                cell: (row) => (row.session ? h('a.mono', { href: sessionLink(row.session) }, row.session) : ''),
            },
            { title: 'Modified', right: true, by: (row) => row.mtime_ms, cell: (row) => time(row.mtime_ms || null) },
        ],
        { key: (row) => row.path, label: 'Search results' },
    );

    function draw(next) {
        table.update(found);
        const words = `${count(found.length)} found, ${count(scanned)} nodes searched${hidden ? '; ACLs may hide others' : ''}`;
        result.replaceChildren(
            found.length ? table.element : next ? '' : empty('Nothing found', `${words} below ${wanted.below}.`),
        );
        status.replaceChildren(
            h('span.quiet', found.length || next ? words : ''),
            next ? h('button', { type: 'button', on: { click: () => look(next) } }, 'Continue the search') : '',
        );
    }
    if (wanted.q) {
        look();
    } else {
        result.replaceChildren(
            empty(
                'Search for nodes by name or path',
                'Case is ignored, except in regular expressions. You can bookmark a search.',
            ),
        );
        field.focus();
    }
    return { close: () => abort.abort() };
}

/// The name with the match highlighted, for substring searches.
function marked(name, { q, match }) {
    const part = q.slice(q.lastIndexOf('/') + 1);
    const at = part && match === 'substring' ? name.toLowerCase().indexOf(part.toLowerCase()) : -1;
    if (at < 0) return breakable(name);
    return [breakable(name.slice(0, at)), h('mark', name.slice(at, at + part.length)), breakable(name.slice(at + part.length))];
}
