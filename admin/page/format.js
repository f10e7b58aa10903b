// Formats numbers, sizes and times for people. Pure functions, except that some use the current time.

const WHOLE = new Intl.NumberFormat('en-US');
const THREE_DIGITS = new Intl.NumberFormat('en-US', { maximumSignificantDigits: 3 });
const two = (value) => String(Math.floor(value)).padStart(2, '0');

export const count = (value) => (value === null || value === undefined ? '–' : WHOLE.format(value));

export const nodes = (value) => `${count(value)} ${value === 1 ? 'node' : 'nodes'}`;

export function figure(value) {
    if (value === null || value === undefined) return '–';
    if (Number.isInteger(value) || Math.abs(value) >= 100) return WHOLE.format(Math.round(value));
    return value.toFixed(Math.abs(value) < 10 ? 2 : 1);
}

export function bytes(value) {
    if (value === null || value === undefined) return '–';
    const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
    let unit = 0;
    while (value >= 1024 && unit < units.length - 1) {
        value /= 1024;
        ++unit;
    }
    return `${unit === 0 || value >= 100 ? Math.round(value) : value.toFixed(1)} ${units[unit]}`;
}

/// Formats a duration in ms: "850 ms", "4.2 s", "3 min 05 s", "2 h 10 min", "12 d 3 h".
export function duration(ms) {
    if (ms === null || ms === undefined) return '–';
    if (ms < 1000) return `${Math.round(ms)} ms`;
    const seconds = ms / 1000;
    if (seconds < 60) return `${seconds.toFixed(seconds < 10 ? 1 : 0)} s`;
    if (seconds < 3600) return `${Math.floor(seconds / 60)} min ${two(seconds % 60)} s`;
    if (seconds < 86400) return `${Math.floor(seconds / 3600)} h ${two((seconds % 3600) / 60)} min`;
    return `${Math.floor(seconds / 86400)} d ${Math.floor((seconds % 86400) / 3600)} h`;
}

/// A time that was measured in µs: "850 µs", "1.25 ms", "15 ms", "4.2 s".
export function micros(us) {
    if (us === null || us === undefined) return '–';
    if (us < 1) return '< 1 µs';
    if (us < 999.5) return `${Math.round(us)} µs`;
    return us < 999500 ? `${THREE_DIGITS.format(us / 1000)} ms` : duration(Math.max(1000, us / 1000));
}

/// A latency that the server counts in whole ms, or an average of such. Less than 1 was too short to measure.
export const latency = (ms) => (ms === null || ms === undefined ? '–' : ms < 1 ? '< 1 ms' : micros(ms * 1000));

export function ago(ms) {
    if (!ms) return '–';
    const seconds = (Date.now() - ms) / 1000;
    if (seconds < 1.5) return 'just now';
    const [size, unit] = [
        [86400, 'd'],
        [3600, 'h'],
        [60, 'min'],
        [1, 's'],
    ].find(([one]) => seconds >= one);
    return `${WHOLE.format(Math.floor(seconds / size))} ${unit} ago`;
}

/// The browser's zone at that time: "UTC", "UTC+9", "UTC-3:30".
export function zone(ms) {
    const east = -Math.round(new Date(ms).getTimezoneOffset());
    const [hours, minutes] = [Math.floor(Math.abs(east) / 60), Math.abs(east) % 60];
    return east === 0 ? 'UTC' : `UTC${east < 0 ? '-' : '+'}${hours}${minutes ? `:${two(minutes)}` : ''}`;
}

/// A part of "2026-03-04 05:06:07.089" in local time, with the zone.
function local(ms, from, to) {
    if (ms === null || ms === undefined) return '–';
    const at = new Date(ms);
    const day = `${at.getFullYear()}-${two(at.getMonth() + 1)}-${two(at.getDate())}`;
    const clock = `${two(at.getHours())}:${two(at.getMinutes())}:${two(at.getSeconds())}`;
    return `${`${day} ${clock}.${String(at.getMilliseconds()).padStart(3, '0')}`.slice(from, to)} ${zone(ms)}`;
}

/// "2026-03-04 05:06:07 UTC+1", optionally with ms.
export const time = (ms, with_ms = false) => local(ms, 0, with_ms ? 23 : 19);

export const clock = (ms) => local(ms, 11, 19);

/// A point of an axis that is `seconds` long: the clock, with the date if the axis is longer than an hour.
export const moment = (ms, seconds) => (seconds > 3600 ? local(ms, 0, 16) : clock(ms));

/// The same without the zone, for the ticks of an axis.
export const tickTime = (ms, seconds) => moment(ms, seconds).replace(` ${zone(ms)}`, '');

/// The time if it is today, otherwise the date. The root and the nodes below /zookeeper have none.
export const shortTime = (ms) =>
    !ms ? '–' : time(ms).slice(0, 10) === time(Date.now()).slice(0, 10) ? clock(ms) : time(ms).slice(0, 10);

const UNSEEN = /(?![\t\n]|\r\n)[\p{Cc}\p{Bidi_Control}\u200b\u2028\u2029\u2060\ufeff]/gu;
const codePoint = (one) => `<U+${one.codePointAt(0).toString(16).toUpperCase().padStart(4, '0')}>`;

/// Writes control characters, direction marks and spaces without width as "<U+202E>", so that a text cannot pose as
/// another. Tabs and line ends stay. h() does this with all text.
export const visible = (text) => text.replace(UNSEEN, codePoint);

/// Writes the spaces that nobody would notice in a name or path as "␣", and unusual ones as "<U+00A0>".
export const spaced = (text) =>
    text.replace(/(?<=^|\/) +| +(?=$|\/)| {2,}/g, (run) => '␣'.repeat(run.length)).replace(/(?! )\p{Zs}/gu, codePoint);

/// "0x200000005" is epoch 2, counter 5.
export function zxidParts(hex) {
    const value = BigInt(hex);
    return { epoch: Number(value >> 32n), counter: Number(value & 0xffffffffn) };
}

export function zxidWords(hex) {
    if (!hex) return '–';
    const { epoch, counter } = zxidParts(hex);
    return `epoch ${WHOLE.format(epoch)}, ${WHOLE.format(counter)}`;
}

export const parentOf = (path) => (path.lastIndexOf('/') <= 0 ? '/' : path.slice(0, path.lastIndexOf('/')));
export const nameOf = (path) => (path === '/' ? '/' : path.slice(path.lastIndexOf('/') + 1));
export const childOf = (path, name) => (path === '/' ? `/${name}` : `${path}/${name}`);
export const isAtOrBelow = (path, top) => path === top || path.startsWith(childOf(top, ''));
const encoded = (path) => (path === '/' ? '' : path.split('/').map(encodeURIComponent).join('/'));

/// The condition of a write: the node is still as `stat` has it. `version` may be that of its ACL.
export const unchanged = (stat, version = stat.version) => ({ version, czxid: stat.czxid });

/// Links within the page.
export const nodeLink = (path) => `#/tree${encoded(path)}`;
export const sessionLink = (id) => `#/session/${id}`;
/// Paths of a node and of its ACL in the API.
export const treeAddress = (path) => `/api/v1/tree${encoded(path)}`;
export const aclAddress = (path) => `/api/v1/acl${encoded(path)}`;
export const pastAddress = (path) => `/api/v1/past${encoded(path)}`;
export const changelogAddress = (path) => `/api/v1/changelog${encoded(path)}`;
/// `what` is 'copy', 'move' or 'import'.
export const transferAddress = (what, path) => `/api/v1/${what}${encoded(path)}`;
export const undoAddress = (path) => `/api/v1/undo${encoded(path)}`;
