// The view of locks, elections, semaphores and queues with their holders and waiters in order. It is read again
// whenever something changes below one of them.

import { get } from './api.js';
import { clientsOf, logins, namedSession } from './clients.js';
import { arrange, badge, breakable, empty, errorBox, flash, h, loading, patch } from './dom.js';
import { ago, count, duration, nodeLink, time } from './format.js';
import * as live from './live.js';
import { navigate } from './navigation.js';
import { poll, throttled } from './poll.js';
import { ALL, MissingNote, serverMark, sessionAnchor } from './servers.js';
import { icon } from './svg.js';

const WAITING_SHOWN = 40;
const QUEUED_SHOWN = 3; // of a queue, whose length matters more than its entries
// Curator, go-zookeeper, zabd's client and the HTTP API all write these names, so they do not tell who took a lock.
const COMMON_LAYOUT = 'curator';
const HELD = {
    lock: 'holds',
    read_write_lock: 'holds',
    semaphore: 'holds',
    election: 'leads',
    barrier: 'entered',
    queue: 'claimed',
};

// Views poll, and a search for locks is costly. The server caches it only for reads that need not be linearizable.
const CACHED = { linearizable: false };

/// Reads as many locks as one answer can have.
export const readLocks = (parameters, signal) => get('/api/v1/locks', { ...parameters, ...CACHED, limit: 1000 }, signal);

export const lockLink = (below) => `#/locks?${new URLSearchParams({ below })}`;

export function open(shell, route) {
    const below = route.query.get('below') || '/';
    const list = h('div.locks', loading('Searching for locks'));
    const trouble = h('div');
    const total = h('span.quiet');
    const missing = new MissingNote();
    const rings = h('div');
    const field = h('input', { type: 'text', value: below, 'aria-label': 'Below', spellcheck: 'false' });
    let cards = new Map(); // key -> {element, holders}
    const soon = throttled(250, () => reading.now());
    const reading = poll(4000, async (signal) => {
        try {
            const answer = await get('/api/v1/locks', { ...ALL, ...CACHED, below, limit: 200 }, signal);
            trouble.replaceChildren();
            draw(answer);
        } catch (error) {
            if (!signal.aborted) patch(trouble, errorBox(error, () => reading.now()));
        }
    });
    const draw = (answer) => {
        const { locks } = answer;
        const cut = locks.length < answer.total ? `The first ${count(locks.length)} of ` : answer.complete ? '' : 'At least ';
        const advice = answer.hidden_by_acls ? '; ACLs hide others' : '; choose a path further down';
        total.textContent = `${cut}${count(answer.total)}${answer.complete ? ' found' : advice}`;
        missing.show(answer.missing);
        patch(rings, waitCycles(answer));
        live.follow(
            'locks',
            locks.slice(0, 45).map((lock) => lock.path),
            soon,
        );
        const keyOf = (lock) => `${lock.layout} ${lock.kind} ${lock.path}`; // contenders of two layouts may share a path
        cards = new Map(locks.map((lock) => [keyOf(lock), drawLock(lock, cards.get(keyOf(lock)))]));
        arrange(list, locks.length ? [...cards.values()].map((card) => card.element) : [noLocks(answer, below)]);
    };
    shell.setAddress('/api/v1/locks', { ...ALL, below });
    shell.view.replaceChildren(
        h(
            'div.page',
            h(
                'div.page-head',
                h('h1', 'Locks and elections'),
                total,
                h('span.grow'),
                h(
                    'form.inline',
                    {
                        on: {
                            submit: (event) => {
                                event.preventDefault();
                                navigate(lockLink(field.value || '/'));
                            },
                        },
                    },
                    h('label', 'below ', field),
                ),
            ),
            trouble,
            missing.element,
            rings,
            list,
        ),
    );
    return {
        close() {
            reading.stop();
            soon.cancel();
            live.follow('locks', []);
        },
    };
}

/// A warning for each wait cycle in an answer of /api/v1/locks.
export function waitCycles({ rings, locks }) {
    const clients = clientsOf(locks);
    return rings.map((ring) => drawWaitCycle(ring, clients));
}

function drawWaitCycle(ring, clients) {
    const named = (session) => namedSession(session, clients.get(session));
    const step = ({ session, waits_for }, i) => [
        i === 0 ? [named(session), ' waits for '] : ', which waits for ',
        h('a.name', { href: lockLink(waits_for) }, breakable(waits_for)),
        ', held by ',
        named(ring[(i + 1) % ring.length].session),
    ];
    const title = [h('b', 'Possible deadlock.'), ' Sessions wait for each other: '];
    return h('p.ring', { role: 'alert' }, title, ring.map(step), '. If this lasts, close one of these sessions.');
}

function summaryOf(lock) {
    if (lock.kind === 'queue') return `length ${count(lock.waiting_total + lock.holders_total)}`;
    const leases = lock.limit === null ? `${count(lock.holders_total)} held` : `${count(lock.holders_total)} of ${count(lock.limit)} held`;
    const waiting = lock.waiting_total ? `${count(lock.waiting_total)} waiting` : 'none waiting';
    return lock.kind === 'semaphore' ? `${leases}, ${waiting}` : waiting;
}

const more = (shown, total) => (total > shown.length ? h('li.place.rest', `and ${count(total - shown.length)} more`) : null);

function drawLock(lock, before) {
    const waiting = lock.waiting.slice(0, lock.kind === 'queue' ? QUEUED_SHOWN : WAITING_SHOWN);
    const element = before?.element ?? h('section.lock', { 'aria-label': lock.path, data: { path: lock.path } });
    patch(
        element,
        h(
            'header',
            h('a.name', { href: nodeLink(lock.path) }, breakable(lock.path)),
            badge(lock.kind.replaceAll('_', ' ')),
            lock.layout === COMMON_LAYOUT ? null : badge(lock.layout, 'plain'),
            lock.deadlock ? badge('in a wait cycle', 'bad') : null,
            h('span.quiet', summaryOf(lock)),
        ),
        h(
            'ol.queue',
            { 'aria-label': 'Queue' },
            lock.holders.map((one) => place(one, 'holder', HELD[lock.kind] ?? 'holds')),
            more(lock.holders, lock.holders_total),
            lock.holders.length || lock.kind === 'queue' ? null : h('li.place.free', h('span.place-role', 'free')),
            waiting.map((one, i) => place(one, 'waiting', String(i + 1))),
            more(waiting, lock.waiting_total),
        ),
    );
    const holders = lock.holders.map((one) => one.path).join();
    if (before && before.holders !== holders) element.querySelectorAll('.holder').forEach(flash);
    return { element, holders };
}

function place(entry, kind, role) {
    const held = entry.held_since_ms !== null;
    return h(
        'li.place',
        { class: kind, title: `${entry.path}\n${held ? 'held since' : 'created'} ${time(entry.held_since_ms ?? entry.since_ms, true)}` },
        kind === 'waiting' ? h('span.arrow', icon('right')) : null,
        h('span.place-role', role, entry.mode ? ` ${entry.mode}` : ''),
        h('a.name', { href: nodeLink(entry.path) }, breakable(entry.data || entry.name)),
        h(
            'span.place-foot',
            entry.session ? sessionAnchor(entry.session) : null,
            entry.address ? h('span.mono', entry.address) : null,
            logins(entry).map((login) => h('span', login)),
            serverMark(entry.server),
            entry.fencing_token ? h('span.quiet', `token ${entry.fencing_token}`) : null,
            h('span.quiet', held ? `for ${duration(Math.max(0, Date.now() - entry.held_since_ms))}` : `queued ${ago(entry.since_ms)}`),
        ),
    );
}

function noLocks(answer, below) {
    if (answer.hidden_by_acls) return empty('ACLs hide locks from you', 'Sign in as the super user to see them.');
    return empty(
        'No locks, elections or queues',
        `None found below ${below}. They are recognised by the node names of `,
        "zabd's recipes, Curator, kazoo and ZooKeeper's examples.",
    );
}
