// What of the page needs no browser.

import { expect, test } from '@playwright/test';

import { axisTicks } from '../../../admin/page/chart.js';
import { jsonTokens, prettyJson } from '../../../admin/page/data_view.js';
import { diffLines } from '../../../admin/page/diff.js';
import {
    ago,
    bytes,
    duration,
    latency,
    micros,
    nodeLink,
    parentOf,
    time,
    treeAddress,
    visible,
    zxidParts,
} from '../../../admin/page/format.js';
import { merge } from '../../../admin/page/merge.js';
import { MetricsHistory } from '../../../admin/page/metrics_history.js';
import { typedMoment } from '../../../admin/page/moments.js';

/// Numbers below `below`, the same for the same seed.
function numbers(seed) {
    let state = seed;
    return (below) => {
        state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
        return Math.floor((state / 2 ** 32) * below);
    };
}

test('a difference gives back both texts, and leaves alone what is the same', () => {
    for (let seed = 0; seed < 500; ++seed) {
        const next = numbers(seed);
        const text = () => Array.from({ length: next(12) }, () => 'abc'[next(3)]).join('\n');
        const [before, after] = [text(), text()];
        const lines = diffLines(before, after);
        const side = (not) =>
            lines
                .filter((line) => line.kind !== not)
                .map((line) => line.text)
                .join('\n');
        expect([seed, side('new'), side('gone')]).toEqual([seed, before, after]);
    }
    expect(diffLines('a\nb\nc', 'a\nx\nc').map((line) => line.kind)).toEqual(['same', 'gone', 'new', 'same']);
});

test('a difference too large to be read is still a true one', () => {
    const before = Array.from({ length: 3000 }, (_, i) => `old ${i}`);
    const after = Array.from({ length: 3000 }, (_, i) => `new ${i}`);
    const lines = diffLines(before.join('\n'), after.join('\n'));
    expect(lines.filter((line) => line.kind === 'gone').map((line) => line.text)).toEqual(before);
    expect(lines.filter((line) => line.kind === 'new').map((line) => line.text)).toEqual(after);
});

test('JSON laid out loses nothing but white space', () => {
    const text = '{"a":[1.50,-2e+10,123456789012345678901],"a":"x \\" { [ : ,","e":{},"f":[],"n":[null,true,false]}';
    expect(
        jsonTokens(text)
            .filter((one) => one.kind !== 'space')
            .map((one) => one.text.trim())
            .join(''),
    ).toBe(text);
    expect(prettyJson('{"a":[1,2],"b":{}}')).toBe('{\n  "a": [\n    1,\n    2\n  ],\n  "b": {}\n}');
});

test('figures are written as people read them', () => {
    expect([0, 1023, 1024, 1536, 5 << 20].map(bytes)).toEqual(['0 B', '1023 B', '1.0 KiB', '1.5 KiB', '5.0 MiB']);
    expect([0, 999, 4200, 185000, 7.8e6, 1.1e9].map(duration)).toEqual([
        '0 ms',
        '999 ms',
        '4.2 s',
        '3 min 05 s',
        '2 h 10 min',
        '12 d 17 h',
    ]);
    expect(ago(Date.now() - 65000)).toBe('1 min ago');
    expect(zxidParts('0xffffffff00000001')).toEqual({ epoch: 4294967295, counter: 1 });
});

test('a path becomes an address, whatever is in it', () => {
    expect(nodeLink('/')).toBe('#/tree');
    expect(treeAddress('/a b/ü?#%/c')).toBe('/api/v1/tree/a%20b/%C3%BC%3F%23%25/c');
    expect([parentOf('/a'), parentOf('/a/b/c')]).toEqual(['/', '/a/b']);
});

test('short times are written in the unit that suits them, and never as zero', () => {
    expect([0, 850, 999.7, 1250, 15000, 4.2e6].map(micros).join()).toBe('< 1 µs,850 µs,1 ms,1.25 ms,15 ms,4.2 s');
    expect([null, 0, 0.3, 1.5, 15].map(latency).join()).toBe('–,< 1 ms,< 1 ms,1.5 ms,15 ms');
});

test('what cannot be seen is written out, except tabs and line ends', () => {
    expect(visible('a\tb\r\nc\rd\x1b\u200f\u202eü')).toBe('a\tb\r\nc<U+000D>d<U+001B><U+200F><U+202E>ü');
});

test('typed times are in the zone that the page shows', () => {
    const zone_before = process.env.TZ;
    process.env.TZ = 'America/New_York';
    try {
        const now = Date.parse('2026-03-09T02:00:00Z'); // the evening after the clocks went forward
        const cases = {
            [time(now - 1, true)]: '2026-03-09T01:59:59.999Z',
            '21:00': '2026-03-09T01:00:00.000Z',
            '23:00': '2026-03-08T04:00:00.000Z',
            '1:30 UTC': '2026-03-09T01:30:00.000Z',
            Yesterday: '2026-03-07T05:00:00.000Z',
            'yesterday 15:00': '2026-03-07T20:00:00.000Z',
            '2026-07-01': '2026-07-01T04:00:00.000Z',
            '2026-07-01T12:00:30.5+05:45': '2026-07-01T06:15:30.500Z',
            '1900-01-01Z': '1970-01-01T00:00:00.000Z',
            ' 10m': '10m',
            '0x2A': '0x2a',
        };
        expect(time(now)).toBe('2026-03-08 22:00:00 UTC-4');
        for (const [text, at] of Object.entries(cases)) expect(typedMoment(text, now).at, text).toBe(at);
        for (const text of ['noon', 'Z', '10', '25:00', '2026-02-30', '2026-03-08 02:30', '2026-03-0812:00'])
            expect(() => typedMoment(text, now), text).toThrow(text);
    } finally {
        if (zone_before === undefined) delete process.env.TZ;
        else process.env.TZ = zone_before;
    }
});

test('a merge keeps the changes of both, and asks only where they overlap', () => {
    const cases = [
        // base, mine, theirs, merged if mine wins, what is asked
        ['a\nb\nc', 'A\nb\nc', 'a\nB\nc\nd', 'A\nB\nc\nd'],
        ['a\nb\nc', 'b\nc', 'a\nx\nb\nc', 'x\nb\nc'],
        ['a\nb\nc', 'A\nb\nC', 'A\nb\nc', 'A\nb\nC'],
        ['a\nb\nc\nd', 'a\nmine\nc\nd', 'a\nc\nD', 'a\nmine\nc\nD', 'line 2'],
        ['a\nb', 'a\nx\nb', 'a\ny\nb', 'a\nx\nb', 'line 2'],
        ['{"a":1,"b":2}', '{"a":1.0,"b":2}', '{"a":1,"b":99999999999999999999}', '{"a":1.0,"b":99999999999999999999}'],
        ['{"a": 1, "b": 2}\n', '{"b": 2, "m": []}\n', '{"a": 1, "b": 2, "t": {}}\n', '{"b": 2, "m": [], "t": {}}\n'],
        ['{"o":{"x":1,"y":"},"}}', '{"o":{"x":2,"y":"},"}}', '{"o":{"x":1}}', '{"o":{"x":2}}'],
        ['{}', '{"m":1}', '{"t":1}', '{"m":1,"t":1}'],
        ['{"a":1,"b":2}', '{\n  "a": 3,\n  "b": 2\n}', '{"a":1,"b":4}', '{\n  "a": 3,\n  "b": 4\n}'],
        ['{"l":[\n1,\n2\n]}', '{"l":[\n0,\n2\n]}', '{"l":[\n1,\n3\n]}', '{"l":[\n0,\n3\n]}'],
        ['{"o":{"l":[1]},"b":1}', '{"o":{"l":[]},"b":1}', '{"o":{"l":[2]},"b":2}', '{"o":{"l":[]},"b":2}', 'field o.l'],
        ['{"a":1,"b":1}', '{"b":1}', '{"a":2,"b":2}', '{"b":2}', 'field a'],
        ['{"a":1,"a":2}', '{"a":3,"a":2}', '{"a":1,"a":4}', '{"a":3,"a":2}', 'line 1'],
    ];
    for (const [base, mine, theirs, merged, ...overlaps] of cases) {
        const asked = [];
        const choose = ({ where }) => asked.push(where) && 'mine';
        expect([merge(base, mine, theirs, choose), asked]).toEqual([merged, overlaps]);
    }
});

test('a merge of random edits has each line as the one who changed it left it', () => {
    for (let seed = 0; seed < 300; ++seed) {
        const next = numbers(seed);
        const lines = Array.from({ length: 12 }, (_, i) => ({ i, by: ['mine', 'theirs', null, null][next(4)] }));
        const text = (...sides) => lines.map(({ i, by }) => (sides.includes(by) ? `${by} ${i}` : i)).join('\n');
        expect([seed, merge(text(), text('mine'), text('theirs'), null)]).toEqual([seed, text('mine', 'theirs')]);
    }
});

test('the charts keep the rows of a member that is down, and read all rows when it is back', () => {
    const history = new MetricsHistory(900_000, 1000);
    const part = (server, from_ms, ...values) => ({ server, from_ms, rows: values.map((value) => [value]) });
    const valuesAt = (at) => history.members.map((member) => history.rowAt(member, at)?.[0]);
    expect(history.rowsWanted(0)).toBe(900);
    history.add({ ...part(2, 1000, 21, 22), others: [part(1, 2000, 12)] }, 0);
    history.add({ ...part(2, 2000, 22, 23), missing: [{ server: 1 }] }, 1000);
    expect([1000, 2000, null].map(valuesAt)).toEqual([[undefined, 21], [12, 22], [undefined, 23]]);
    expect(history.rowsWanted(2000)).toBe(21);
    history.add({ ...part(2, 4000, 24), others: [part(1, 4000, 14)] }, 2000);
    expect(valuesAt(null)).toEqual([14, 24]);
    expect(history.rowsWanted(3000)).toBe(900);
});

test('the ticks of an axis are round and enclose the values', () => {
    expect(axisTicks(0, 0)).toEqual([0, 1]);
    expect(axisTicks(0, 0.3)).toEqual([0, 1]);
    expect(axisTicks(0, 1234)).toEqual([0, 500, 1000, 1500]);
    expect(axisTicks(257, 257)).toEqual([257, 258]);
    expect(axisTicks(100_003, 100_031)).toEqual([100_000, 100_010, 100_020, 100_030, 100_040]);
});
