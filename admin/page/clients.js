// Names a client by what a person knows: its label, its identity or its address. The session id comes second.
//
// A label is the text that a client has written into its node of a lock or an election, usually its host name.

import { get, remove } from './api.js';
import { confirmAction, note } from './dialog.js';
import { breakable, h } from './dom.js';
import { poll } from './poll.js';
import { ALL, sessionAnchor } from './servers.js';

const LABEL = /^.{1,100}$/u; // longer data is for programs
const NAMES_MS = 10_000; // the search for locks is costly

/// A client's authenticated identities, without its address, which is shown separately.
export const logins = (client) => client.identities.filter((identity) => !identity.startsWith('ip:'));

/// Null if nothing is known of the client.
export const clientName = (client) => client.label ?? logins(client)[0] ?? client.address;

/// The name, and the id as a link to the session. `client` may be undefined.
export function namedSession(id, client) {
    const name = client && clientName(client);
    return h('span.client', name && [h('b.name', breakable(name)), ' '], id && sessionAnchor(id));
}

/// The clients that hold or wait for `locks`, by session: {label, identities, address}.
export function clientsOf(locks) {
    const clients = new Map();
    for (const lock of locks) {
        for (const { session, data, identities, address } of [...lock.holders, ...lock.waiting]) {
            const label = lock.kind !== 'queue' && data?.trim() && LABEL.test(data) ? data : null;
            if (session && !clients.get(session)?.label) clients.set(session, { label, identities, address });
        }
    }
    return clients;
}

/// Calls `learn(clients)` with those of the first thousand sessions and locks, until the result is stopped.
export const pollClients = (learn) =>
    poll(NAMES_MS, async (signal) => {
        const read = (list, more) => get(`/api/v1/${list}`, { ...more, limit: 1000, linearizable: false }, signal);
        const [known, { locks }] = await Promise.all([read('sessions', ALL), read('locks')].map((one) => one.catch(() => ({}))));
        const labelled = clientsOf(locks ?? []);
        const named = ({ id, identities, address }) => [id, { identities, address, label: labelled.get(id)?.label }];
        if (!signal.aborted) learn(new Map((known.sessions ?? []).map(named)));
    });

/// Resolves to true if the user has confirmed and the session is closed. `client` may be undefined.
export async function closeSession(id, client) {
    const closed = await confirmAction(
        `Close session ${id}`,
        [h('p', namedSession(id, client)), h('p', 'Its ephemeral nodes are deleted, and its client is told that the session has expired.')],
        { button: 'Close session', act: () => remove(`/api/v1/sessions/${encodeURIComponent(id)}`) },
    );
    if (closed) note(`Closed ${id}`);
    return Boolean(closed);
}
