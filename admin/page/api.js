// Calls of the server's API, and the credentials for them.
//
// Credentials are kept in sessionStorage: they survive a reload, and are deleted when the tab is closed. They are sent
//             in the Authorization header, which pages of other sites cannot set. The browser adds its own: a
//             client certificate, or a proxy's cookies. X-Requested-With keeps it from prompting after a refusal.

const PREFIX = new URL('../..', import.meta.url).pathname.slice(0, -1); // the sub-path of a proxy, or empty
const KEY = `zabd.credentials${PREFIX}`; // another sub-path may lead to another ensemble
const TIMEOUT_MS = 20000;
const SLOW_TIMEOUT_MS = 300000;
const ROOT_ADDRESS = /\/api\/v1\/(tree|acl|import|undo)\/?(\?|$)/;
const listeners = new Set();
const stale_listeners = new Set();

export class ApiError extends Error {
    constructor(status, code, message) {
        super(message);
        this.status = status;
        this.code = code;
    }

    /// If the request was a write, it may have been applied all the same.
    get unsure() {
        return this.status === 0 || this.status >= 502;
    }
}

/// {header, curl}, or null. `curl` begins a copied command line. The secret is neither in it, nor in curl's arguments.
export function credentials() {
    try {
        return JSON.parse(sessionStorage.getItem(KEY));
    } catch {
        return null;
    }
}

/// A header takes only bytes, and no control characters.
const bytesOf = (text) => String.fromCharCode(...new TextEncoder().encode(text));

export function useToken(token) {
    const header = `Bearer ${bytesOf(token.replace(/\p{Cc}/gu, '?'))}`;
    keep({ header, curl: 'echo "Authorization: Bearer $ZABD_TOKEN" | curl -s -H @-' });
}

export function usePassword(user, password) {
    keep({ header: `Basic ${btoa(bytesOf(`${user}:${password}`))}`, curl: `curl -s -u ${quoted(user)}` });
}

export const forget = () => sessionStorage.removeItem(KEY);

function keep(value) {
    sessionStorage.setItem(KEY, JSON.stringify(value));
}

/// `listener` is called when a request is refused because credentials are missing or wrong.
export const onRefused = (listener) => listeners.add(listener);

/// `listener` is called after a read that the ensemble could not confirm.
export const onStale = (listener) => stale_listeners.add(listener);

export function headers() {
    const known = credentials();
    return { 'X-Requested-With': 'XMLHttpRequest', ...(known && { Authorization: known.header }) };
}

/// The URL of an API path, with a proxy's sub-path. Every request and link must use it.
export function address(path, parameters = {}) {
    const query = new URLSearchParams();
    for (const [key, value] of Object.entries(parameters)) {
        if (value === undefined || value === null || value === '') continue;
        for (const one of [value].flat()) query.append(key, one);
    }
    return PREFIX + (query.size ? `${path}?${String(query).replaceAll('%2F', '/')}` : path);
}

/// A curl command for the same request, quoted for a shell.
export function curl(where) {
    const known = credentials();
    return `${known?.curl ?? 'curl -s'} ${quoted(new URL(where, location.href).href)}`;
}

const quoted = (text) => `'${text.replaceAll("'", "'\\''")}'`;

/// A server without a quorum refuses linearizable reads. Operators need the data most just then, so ask for its own copy.
async function orOwnCopy(path, parameters, read) {
    try {
        return await read(address(path, parameters));
    } catch (error) {
        if (error.code !== 'NotServing') throw error;
        const answer = await read(address(path, { ...parameters, linearizable: false }));
        stale_listeners.forEach((listener) => listener());
        return answer;
    }
}

export const get = (path, parameters, signal) =>
    orOwnCopy(path, parameters, (where) => call('GET', where, undefined, signal));
export const post = (path, body) => call('POST', address(path), body);
export const put = (path, body) => call('PUT', address(path), body);
export const remove = (path, parameters) => call('DELETE', address(path, parameters));

/// Like post(), for work that may take long. `body` may be a file.
export const postSlowly = (path, body) => call('POST', address(path), body, undefined, SLOW_TIMEOUT_MS);
export const getSlowly = (path, query) => call('GET', address(path, query), undefined, undefined, SLOW_TIMEOUT_MS);
export const removeSlowly = (path, query) => call('DELETE', address(path, query), undefined, undefined, SLOW_TIMEOUT_MS);

/// Reads lines of JSON. Returns the last one, parsed, as `end`, and a Blob of the others as `lines`.
export const fetchLines = (path, parameters) => orOwnCopy(path, parameters, linesAt);

/// The browser would resolve such a name, and send the request for another node.
function refuseDots(where) {
    if (/\/\.\.?(\/|$)/.test(where.split('?')[0])) throw new ApiError(400, 'BadArguments', '. and .. are not valid names');
}

async function linesAt(where) {
    refuseDots(where);
    const response = await fetch(where, {
        headers: headers(),
        cache: 'no-store',
    }).catch(() => {
        throw new ApiError(0, 'Unreachable', 'the server cannot be reached');
    });
    if (!response.ok) parseResponse(response, await response.text());
    const file = await response.blob().catch(() => null);
    const end = file && (await file.slice(-200).text()).match(/(?<=\n)\{"end":true.*\}\n$/)?.[0];
    if (!end) throw new ApiError(0, 'Incomplete', 'the connection broke before the end; no file was saved');
    return { lines: file.slice(0, -end.length), end: JSON.parse(end) };
}

export function saveFile(lines, end, name) {
    const file = new Blob([...lines, `${JSON.stringify(end)}\n`], { type: 'application/x-ndjson' });
    const link = document.createElement('a');
    link.href = URL.createObjectURL(file);
    link.download = name;
    link.click();
    setTimeout(() => URL.revokeObjectURL(link.href), 60000);
}

async function call(method, where, body, signal, timeout_ms = TIMEOUT_MS) {
    refuseDots(where);
    const options = { method, headers: headers(), cache: 'no-store' };
    options.signal = signal
        ? AbortSignal.any([signal, AbortSignal.timeout(timeout_ms)])
        : AbortSignal.timeout(timeout_ms);
    if (method !== 'GET') options.headers['X-Zabd-Request'] = '1';
    // The server takes an empty path for a slip. In this page it comes from the user's choice of the root.
    if (method !== 'GET' && ROOT_ADDRESS.test(where)) where += `${where.includes('?') ? '&' : '?'}root=true`;
    if (body instanceof Blob) {
        options.headers['Content-Type'] = 'application/octet-stream';
        options.body = body;
    } else if (body !== undefined) {
        options.headers['Content-Type'] = 'application/json';
        options.body = JSON.stringify(body);
    }
    let response, text;
    try {
        response = await fetch(where, options);
        text = await response.text();
    } catch (error) {
        if (signal?.aborted) throw error;
        const late = error.name === 'TimeoutError';
        throw new ApiError(
            0,
            late ? 'Timeout' : 'Unreachable',
            late ? `no answer within ${timeout_ms / 1000} s` : 'the server cannot be reached',
        );
    }
    return parseResponse(response, text);
}

/// Parses the response. Throws an ApiError with the server's message if it is an error.
export function parseResponse(response, text) {
    let answer = null;
    try {
        answer = text ? JSON.parse(text) : null;
    } catch {
        if (response.ok)
            throw new ApiError(response.status, 'NotJson', 'the response is not JSON; it may be from a proxy');
    }
    if (response.ok) return answer;
    const error = new ApiError(
        response.status,
        answer?.error?.code ?? `HTTP ${response.status}`,
        answer?.error?.message ?? (response.statusText || 'the server refused the request'),
    );
    if (response.status === 401) listeners.forEach((listener) => listener(error));
    throw error;
}
