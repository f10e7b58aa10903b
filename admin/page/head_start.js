// Runs while the other modules still load. From far away, that hides two round trips of the page's start.

import { get } from './api.js';

const CONNECTIONS = 4; // for the event stream and the first view. Browsers do not share those of the page's files

let early = get('/api/v1/whoami').catch(() => null);
for (let opened = 1; opened < CONNECTIONS; opened++) get('/livez').catch(() => null);

/// Who the caller is. If the early request was refused, it is repeated, because onRefused() had no listener yet.
export async function whoami() {
    const known = await early;
    early = null;
    return known ?? get('/api/v1/whoami');
}
