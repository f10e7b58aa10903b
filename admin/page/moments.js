// Parses a point in time that the user has typed. Like all times in the UI, it is in the browser's time zone unless it
// names another. The server would assume its own zone, so times are always sent with an explicit one.

const WITHOUT_ZONE = /^(0x[0-9a-f]+|\d+[smhd]|\d{13})?$/; // a zxid, an age, ms since 1970, or nothing
const DAY = String.raw`(?<word>today|yesterday)|(?<year>\d{4})-(?<month>\d\d?)-(?<day>\d\d?)`;
const CLOCK = String.raw`(?<hour>\d\d?):(?<minute>\d\d)(?::(?<second>\d\d)(?:\.(?<fraction>\d{1,3}))?)?`;
const OFFSET = String.raw`(?<sign>[+-])(?<hours>[01]?\d)(?::?(?<minutes>[0-5]\d))?`;
const TIME = new RegExp(`^(?:(?:${DAY})(?![\\d:])[ t]?)?(?:${CLOCK})? ?(?<zone>(?:z|utc)?(?:${OFFSET})?)$`);

/// Returns {at, ms}: `at` is for the API, and `ms` is set for a timestamp. Throws if the text is invalid.
export function typedMoment(typed, now = Date.now()) {
    const text = typed.trim().toLowerCase().replace(/\s+/g, ' ');
    if (WITHOUT_ZONE.test(text)) return { at: text };
    const parts = TIME.exec(text)?.groups;
    if (!parts || !(parts.word || parts.year || parts.hour))
        throw new Error(`'${typed}' is not a point in time. Write 15:00, yesterday, 2026-11-23 15:00, 10m, or a zxid`);
    let ms = timeOf(parts, now, parts.word === 'yesterday' ? 1 : 0);
    if (!parts.word && !parts.year && ms > now) ms = timeOf(parts, now, 1);
    if (ms === null) throw new Error(`'${typed}' does not exist in the calendar, or is skipped by a daylight saving change`);
    ms = Math.max(0, ms);
    return { at: new Date(ms).toISOString(), ms };
}

/// Null if there is no such time.
function timeOf(parts, now, days_back) {
    const number = (name) => Number(parts[name] ?? 0);
    const offset_ms = (parts.sign === '-' ? -1 : 1) * (number('hours') * 60 + number('minutes')) * 60000;
    const offsetAt = (ms) => (parts.zone ? offset_ms : -new Date(ms).getTimezoneOffset() * 60000);
    const clockAt = (ms) => new Date(ms + offsetAt(ms)); // its UTC fields are what the zone's clock shows
    const fieldsOf = (at) =>
        ['FullYear', 'Month', 'Date', 'Hours', 'Minutes', 'Seconds'].map((name) => at[`getUTC${name}`]());
    const day = parts.year
        ? [number('year'), number('month') - 1, number('day')]
        : fieldsOf(new Date(clockAt(now) - days_back * 86400000)).slice(0, 3);
    const fields = [...day, number('hour'), number('minute'), number('second')];
    const ms = parts.zone ? Date.UTC(...fields) - offset_ms : new Date(...fields).getTime();
    const compared = parts.hour ? 6 : 3; // in some zones a day begins at 01:00
    const exists = fieldsOf(clockAt(ms)).every((value, i) => i >= compared || value === fields[i]);
    return exists ? ms + Number((parts.fraction ?? '').padEnd(3, '0')) : null;
}
