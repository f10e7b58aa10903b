// Differences between two texts by line and by word (Myers 1986: the shortest edit script).

import { h } from './dom.js';
import { count } from './format.js';

const EDITS_MAX = 600; // above this, the differing part is shown as replaced: such a diff is unreadable anyway
const CONTEXT = 3;
const WORD_CONTEXT = 80; // characters that are shown on each side of a changed word
const WORDS = /[\p{L}\p{M}\p{N}_]+|./gsu;

/// [{kind: 'same' | 'gone' | 'new', text, left, right}]; left and right are line numbers from 1.
export function diffLines(before, after) {
    const a = before.split('\n');
    const b = after.split('\n');
    let left = 0;
    let right = 0;
    return edits(a, b).map((kind) => {
        if (kind !== 'new') ++left;
        if (kind !== 'gone') ++right;
        return {
            kind,
            text: kind === 'new' ? b[right - 1] : a[left - 1],
            left: kind === 'new' ? null : left,
            right: kind === 'gone' ? null : right,
        };
    });
}

/// {gone, new}: the lines of `before` and of `after`, each as a list of {text, changed}.
function diffWords(before, after) {
    const words = { gone: before.match(WORDS) ?? [], new: after.match(WORDS) ?? [] };
    const kinds = edits(words.gone, words.new);
    const linesOf = (side) => {
        const lines = [[]];
        for (const [i, kind] of kinds.filter((one) => one === side || one === 'same').entries()) {
            const part = { text: words[side][i], changed: kind === side };
            const last = lines.at(-1).at(-1);
            if (part.text === '\n') lines.push([]);
            else if (last?.changed === part.changed) last.text += part.text;
            else lines.at(-1).push(part);
        }
        return lines;
    };
    return { gone: linesOf('gone'), new: linesOf('new') };
}

/// Adds `parts`, as of diffWords(), to the lines that replace each other.
function markWords(lines) {
    let run = { gone: [], new: [] };
    const textOf = (side) => side.map((line) => line.text).join('\n');
    lines.forEach((line, i) => {
        if (line.kind === 'same') return;
        run[line.kind].push(line);
        if (i + 1 < lines.length && lines[i + 1].kind !== 'same') return;
        if (run.gone.length && run.new.length) {
            const parts = diffWords(textOf(run.gone), textOf(run.new));
            for (const side of ['gone', 'new']) run[side].forEach((one, at) => (one.parts = parts[side][at]));
        }
        run = { gone: [], new: [] };
    });
}

/// The steps from the list `a` to the list `b`: 'same', 'gone' or 'new'.
function edits(a, b) {
    let head = 0;
    while (head < a.length && head < b.length && a[head] === b[head]) ++head;
    let tail = 0;
    while (tail < a.length - head && tail < b.length - head && a[a.length - 1 - tail] === b[b.length - 1 - tail])
        ++tail;
    return [
        ...Array(head).fill('same'),
        ...shortestEdits(a.slice(head, a.length - tail), b.slice(head, b.length - tail)),
        ...Array(tail).fill('same'),
    ];
}

function shortestEdits(a, b) {
    const replaced = () => [...Array(a.length).fill('gone'), ...Array(b.length).fill('new')];
    const steps_max = Math.min(a.length + b.length, EDITS_MAX);
    const furthest = new Map([[1, 0]]); // diagonal -> x, after d edits
    const trace = [];
    for (let d = 0; d <= steps_max; ++d) {
        trace.push(new Map(furthest));
        for (let k = -d; k <= d; k += 2) {
            const down = k === -d || (k !== d && furthest.get(k - 1) < furthest.get(k + 1));
            let x = down ? furthest.get(k + 1) : furthest.get(k - 1) + 1;
            while (x < a.length && x - k < b.length && a[x] === b[x - k]) ++x;
            furthest.set(k, x);
            if (x >= a.length && x - k >= b.length) return walkBack(trace, a.length, b.length);
        }
    }
    return replaced();
}

function walkBack(trace, x, y) {
    const kinds = [];
    for (let d = trace.length - 1; d >= 0; --d) {
        const furthest = trace[d];
        const k = x - y;
        const down = k === -d || (k !== d && furthest.get(k - 1) < furthest.get(k + 1));
        const from_x = d === 0 ? 0 : furthest.get(down ? k + 1 : k - 1);
        const from_y = d === 0 ? 0 : from_x - (down ? k + 1 : k - 1);
        while (x > from_x && y > from_y) {
            kinds.push('same');
            --x;
            --y;
        }
        if (d > 0) kinds.push(down ? 'new' : 'gone');
        x = from_x;
        y = from_y;
    }
    return kinds.reverse();
}

/// Draws the differences without long unchanged parts.
export function diffView(before, after, label) {
    const lines = diffLines(before, after);
    markWords(lines);
    const near = lines.map(() => false);
    lines.forEach((line, i) => {
        if (line.kind === 'same') return;
        for (let j = Math.max(0, i - CONTEXT); j <= Math.min(lines.length - 1, i + CONTEXT); ++j) near[j] = true;
    });
    const rows = [];
    for (let i = 0; i < lines.length;) {
        if (near[i]) {
            rows.push(row(lines[i++]));
            continue;
        }
        const from = i;
        while (i < lines.length && !near[i]) ++i;
        rows.push(
            h(
                'tr.skipped',
                h('td', { colspan: 4 }, `${count(i - from)} unchanged ${i - from === 1 ? 'line' : 'lines'}`),
            ),
        );
    }
    return h('div.diff', { 'aria-label': label, role: 'region', tabindex: '0' }, h('table', h('tbody', rows)));
}

function row({ kind, text, left, right, parts = [{ text, changed: kind !== 'same' }] }) {
    const sign = { same: ' ', gone: '−', new: '+' }[kind];
    return h(
        'tr',
        { class: kind },
        h('td.number', left ?? ''),
        h('td.number', right ?? ''),
        h('td.sign', sign),
        h('td.line', parts.map((part) => (part.changed ? h('mark', part.text) : shortened(part.text)))),
    );
}

/// Without its middle if it is long, because a wrapped line would push the change out of sight.
function shortened(unchanged) {
    const characters = [...unchanged];
    const skipped = characters.length - 2 * WORD_CONTEXT;
    if (skipped < WORD_CONTEXT) return unchanged;
    return [
        characters.slice(0, WORD_CONTEXT).join(''),
        h('span.badge', `${count(skipped)} unchanged characters`),
        characters.slice(-WORD_CONTEXT).join(''),
    ];
}
