// The event stream: one connection for everything that the page shows.
//
// Views register the znodes that they show with follow(), and get events for them. When the set of znodes changes, a
// new stream is opened, and the old one is closed only after the new one delivers. Both may miss a change during the
// switch, so each node gets one event of type "resync". The server sends metrics every second, and a team, which gets
// none, a comment every 15 s. A stream that is silent for longer is dead and is reopened.

import { address, headers, parseResponse } from './api.js';

const PATHS_MAX = 50;
const PAUSES_MS = [500, 1000, 2000, 4000];

const followers = new Map(); // key of a part of a view -> {paths, listener}
const listeners = { server: new Set(), role: new Set(), state: new Set() };
let current = null; // {abort, paths}
let wanted_changed = null; // timer
let failures = 0;
let retry = null;
let running = false;
let silence_ms = 0;
/// `heard_at`: the time of the server's last response or event.
export let state = { connected: false, error: null, retry_at: 0, heard_at: 0 };

export function on(event, listener) {
    listeners[event].add(listener);
    return () => listeners[event].delete(listener);
}

/// Calls `listener({path, type})` for changes of `paths` and their direct children. An empty list ends that.
export function follow(key, paths, listener) {
    if (paths.length) followers.set(key, { paths, listener });
    else followers.delete(key);
    clearTimeout(wanted_changed);
    wanted_changed = setTimeout(() => running && differs() && open(), 60);
}

export function start({ with_metrics }) {
    silence_ms = with_metrics ? 3000 : 20000;
    running = true;
    failures = 0;
    state.heard_at = Date.now(); // the server has just answered whoami
    open();
}

export function stop() {
    running = false;
    clearTimeout(retry);
    current?.abort.abort();
    current = null;
}

/// Reconnects immediately instead of after the pause.
export function tryNow() {
    clearTimeout(retry);
    open();
}

function wanted() {
    const paths = new Set();
    for (const follower of followers.values()) {
        for (const path of follower.paths) if (paths.size < PATHS_MAX) paths.add(path);
    }
    return paths;
}

function differs() {
    const paths = wanted();
    return !current || paths.size !== current.paths.size || [...paths].some((path) => !current.paths.has(path));
}

async function open() {
    clearTimeout(retry);
    const before = current;
    const mine = { abort: new AbortController(), paths: wanted() };
    current = mine;
    const timeOut = () => mine.abort.abort(new Error('the event stream timed out'));
    let watchdog = setTimeout(timeOut, silence_ms);
    try {
        const response = await fetch(address('/api/v1/events', { path: [...mine.paths] }), {
            headers: headers(),
            cache: 'no-store',
            signal: mine.abort.signal,
        });
        if (!response.ok) parseResponse(response, await response.text());
        before?.abort.abort();
        failures = 0;
        setState({ connected: true, error: null, retry_at: 0, heard_at: Date.now() });
        for (const path of mine.paths) dispatch({ path, type: 'resync' });
        await readEvents(response.body, (event, data) => {
            clearTimeout(watchdog);
            watchdog = setTimeout(timeOut, silence_ms);
            state.heard_at = Date.now();
            if (current === mine && data) handleEvent(event, data);
        });
        throw new Error('the server closed the stream');
    } catch (error) {
        before?.abort.abort();
        if (current === mine && running) lost(error);
    } finally {
        clearTimeout(watchdog);
    }
}

function lost(error) {
    if (error.status === 401) return stop(); // signing in starts it again
    const pause = PAUSES_MS[Math.min(failures++, PAUSES_MS.length - 1)];
    const words = error.status ? error.message : 'the server cannot be reached';
    setState({ ...state, connected: false, error: words, retry_at: Date.now() + pause });
    retry = setTimeout(open, pause);
}

function setState(next) {
    const changed = next.connected !== state.connected || next.error !== state.error || !next.connected;
    state = next;
    if (changed) listeners.state.forEach((listener) => listener(state));
}

function handleEvent(event, data) {
    if (event === 'node') dispatch(data);
    else listeners[event]?.forEach((listener) => listener(data));
}

function dispatch(event) {
    const parent = event.path.slice(0, event.path.lastIndexOf('/')) || '/';
    for (const follower of [...followers.values()]) {
        if (follower.paths.includes(event.path) || (event.type !== 'resync' && follower.paths.includes(parent))) {
            follower.listener(event);
        }
    }
}

/// Parses Server-Sent Events, as far as this server uses them.
async function readEvents(body, listener) {
    const reader = body.pipeThrough(new TextDecoderStream()).getReader();
    let rest = '';
    for (;;) {
        const { value, done } = await reader.read();
        if (done) return;
        rest += value.replaceAll('\r', '');
        let end;
        while ((end = rest.indexOf('\n\n')) >= 0) {
            const lines = rest.slice(0, end).split('\n');
            rest = rest.slice(end + 2);
            const field = (name) =>
                lines
                    .filter((line) => line.startsWith(`${name}:`))
                    .map((line) => line.slice(name.length + 1).replace(/^ /, ''))
                    .join('\n');
            const data = field('data');
            listener(field('event') || 'message', data ? JSON.parse(data) : null);
        }
    }
}
