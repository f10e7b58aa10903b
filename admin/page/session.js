// The view of one session: its client, locks, ephemeral nodes and watches.

import { get } from './api.js';
import { clientsOf, closeSession, namedSession } from './clients.js';
import { badge, breakable, copyButton, empty, errorBox, h, loading, panel, patch } from './dom.js';
import { count, duration, time } from './format.js';
import { lockLink } from './locks.js';
import { poll } from './poll.js';
import { ALL, MissingNote, pathAnchor, serverMark } from './servers.js';
import { since, where } from './sessions.js';

export function open(shell, route, who) {
    const id = route.path.slice(1);
    const address = `/api/v1/sessions/${encodeURIComponent(id)}`;
    const body = h('div', loading('Reading the session'));
    const name = h('span', namedSession(id));
    const trouble = h('div');
    const missing = new MissingNote();
    const close = () => closeSession(id, client).then(() => reading.now());
    const button = h('button.danger-quiet', { type: 'button', on: { click: close } }, 'Close session');
    shell.setAddress(address, ALL);
    shell.view.replaceChildren(
        h(
            'div.page',
            h(
                'div.page-head',
                h('h1', h('a', { href: '#/sessions' }, 'Sessions'), ' / ', name),
                copyButton('Copy the id', id),
                h('span.grow'),
                who.operator ? button : null,
            ),
            trouble,
            missing.element,
            body,
        ),
    );
    let client; // as last read
    const reading = poll(3000, async (signal) => {
        try {
            const [session, locks] = await Promise.all([
                get(address, ALL, signal),
                get('/api/v1/locks', { session: id }, signal).catch((error) => ({ error: error.message })),
            ]);
            session.locks = locks.error ? locks : { total: locks.total, list: locks.locks.map((lock) => partIn(lock, session.id)) };
            session.label = clientsOf(locks.locks ?? []).get(session.id)?.label;
            missing.show(session.missing);
            trouble.replaceChildren();
            client = session;
            patch(name, namedSession(id, session));
            patch(body, detail(session));
        } catch (error) {
            if (signal.aborted) return;
            if (error.status === 404) {
                button.remove();
                trouble.replaceChildren();
                body.replaceChildren(
                    empty(
                        'There is no such session',
                        who.team ? 'It has ended, or does not use your subtree.' : 'It was closed, or it has expired.',
                    ),
                );
            } else {
                patch(trouble, errorBox(error, () => reading.now()));
            }
        }
    });
    return { close: () => reading.stop() };
}

function partIn({ path, kind, holders, deadlock }, id) {
    return { path, kind, deadlock, holds: holders.some((holder) => holder.session === id) };
}

function lockPanel({ error, total, list }) {
    if (error) return panel('Locks', null, h('p.quiet', error));
    const item = (lock) =>
        h(
            'li',
            h('a.name', { href: lockLink(lock.path) }, breakable(lock.path)),
            ' ',
            lock.holds ? badge(lock.kind === 'election' ? 'leads' : 'holds', 'good') : badge('waits'),
            lock.deadlock ? [' ', badge('in a wait cycle', 'bad')] : null,
        );
    return panel(`Locks (${count(total)})`, null, list.length ? h('ul.plain', list.map(item)) : h('p.quiet', 'None.'), cutOff(list, total));
}

const cutOff = (shown, total) =>
    shown.length < total ? h('p.hint', `The first ${count(shown.length)} of ${count(total)}.`) : null;

function detail(session) {
    const fact = (name, ...value) => [h('dt', name), h('dd', ...value)];
    const paths = session.ephemerals_paths ?? [];
    const watches = session.watches_list ?? [];
    return h(
        'div.columns-even.of-paths',
        panel(
            'Connection',
            null,
            h(
                'dl.stat',
                fact('client', where(session), ' ', serverMark(session.server)),
                fact('identities', session.identities.join(' · ') || '–'),
                fact('timeout', duration(session.timeout_ms)),
                fact(
                    'since',
                    session.established_ms === null ? '–' : `${time(session.established_ms)} (${since(session)})`,
                ),
                fact('last zxid', h('code', session.last_zxid ?? '–')),
                fact('received', session.connected ? count(session.received) : '–'),
                fact('sent', session.connected ? count(session.sent) : '–'),
                fact('queued', session.connected ? count(session.outstanding) : '–'),
            ),
        ),
        lockPanel(session.locks),
        panel(
            `Ephemeral nodes (${count(session.ephemerals)})`,
            null,
            paths.length
                ? h(
                      'ul.plain',
                      paths.map((path) => h('li', pathAnchor(path))),
                  )
                : h('p.quiet', 'None.'),
            cutOff(paths, session.ephemerals),
        ),
        panel(
            `Watches (${count(session.watches)})`,
            null,
            watches.length
                ? h(
                      'ul.plain',
                      watches.map((watch) =>
                          h(
                              'li',
                              pathAnchor(watch.path),
                              ' ',
                              watch.kinds.map((kind) => badge(kind)),
                          ),
                      ),
                  )
                : h('p.quiet', session.connected ? 'None.' : 'Only the server of its client knows them.'),
            cutOff(watches, session.watches),
        ),
    );
}
