// Names a client by what a person knows: its label, its identity or its address. The session id comes second.
//
// A label is the text that a client has written into its node of a lock or an election, usually its host name.

import { breakable, h } from './dom.js';
import { sessionAnchor } from './servers.js';

const LABEL = /^.{1,100}$/u; // longer data is for programs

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
