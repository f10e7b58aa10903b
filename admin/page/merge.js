// Three-way merge of two edits of one text. JSON objects are merged by field, everything else by line. Pure functions.
//
// JSON is merged as text, so that layout and numbers beyond 2^53 stay as they are stored.

import { JSON_TOKEN, prettyJson } from './data_view.js';
import { diffLines } from './diff.js';

const DEPTH_MAX = 64; // deeper objects are merged by line

/// Returns a text with the changes from `base` to `mine` and to `theirs`. Where they overlap, choose({where, mine,
/// theirs}) returns 'mine' or 'theirs'; a side that removes the part is null. Equal texts give the same calls in the
/// same order.
export function merge(base, mine, theirs, choose) {
    if (mine === base) return theirs;
    if (theirs === base) return mine;
    const texts = [base, mine, theirs];
    if (!texts.every((text) => isJson(text) && fieldsOf(text))) return mergeLines(base, mine, theirs, choose);
    const merged = mergeValues(base, mine, theirs, [], choose);
    const indented = (text) => text.trim() === prettyJson(text);
    return indented(mine) && !indented(base) ? prettyJson(merged) + mine.slice(mine.trimEnd().length) : merged;
}

function isJson(text) {
    try {
        JSON.parse(text);
        return true;
    } catch {
        return false;
    }
}

/// Splits a valid JSON object: {fields: Map(name -> {lead, key, value}), open, close}. `lead` is the white space before
/// a key; `key` reaches to the value. Null if it is no object, or repeats a name.
function fieldsOf(text) {
    const tokens = [...text.matchAll(JSON_TOKEN)];
    if (tokens[0][0] !== '{') return null;
    const end = (at) => tokens[at].index + tokens[at][0].length;
    const fields = new Map();
    let at = 1;
    while (at < tokens.length - 1) {
        let last = at + 1;
        let depth = 0;
        do {
            const token = tokens[++last][0];
            depth += Number(token === '{' || token === '[') - Number(token === '}' || token === ']');
        } while (depth > 0);
        const name = JSON.parse(tokens[at][0]);
        if (fields.has(name)) return null;
        fields.set(name, {
            lead: text.slice(end(at - 1), tokens[at].index),
            key: text.slice(tokens[at].index, tokens[at + 2].index),
            value: text.slice(tokens[at + 2].index, end(last)),
        });
        at = last + 2;
    }
    return { fields, open: text.slice(0, end(0)), close: text.slice(end(tokens.length - 2)) };
}

/// A field that is missing is undefined, in the arguments and in the result.
function mergeValues(base, mine, theirs, path, choose) {
    const [was, my, their] = [base, mine, theirs].map((text) => text?.match(JSON_TOKEN).join(''));
    if (my === was || my === their) return theirs;
    if (their === was) return mine;
    const where = `field ${path.join('.')}`;
    if (mine !== undefined && theirs !== undefined && path.length < DEPTH_MAX) {
        const objects = [base ?? '{}', mine, theirs].map(fieldsOf);
        if (objects.every(Boolean)) return mergeObjects(...objects, path, choose);
    }
    if ([base, mine, theirs].every((text) => text?.includes('\n'))) {
        let overlaps = false;
        const merged = mergeLines(base, mine, theirs, () => (overlaps = true));
        if (!overlaps && isJson(merged)) return merged;
    }
    return choose({ where, mine: mine ?? null, theirs: theirs ?? null }) === 'mine' ? mine : theirs;
}

/// Keeps the order and layout of `theirs`. A field that only `mine` has follows its predecessor in `mine`.
function mergeObjects(base, mine, theirs, path, choose) {
    const followers = new Map([null, ...theirs.fields.keys()].map((name) => [name, []]));
    let before = null;
    for (const name of mine.fields.keys()) {
        if (theirs.fields.has(name)) before = name;
        else followers.get(before).push(name);
    }
    const leads = [...(theirs.fields.size ? theirs : mine).fields.values()].map((field) => field.lead);
    const written = [];
    for (const name of [...followers].flat(2).slice(1)) {
        const [was, my, their] = [base, mine, theirs].map((side) => side.fields.get(name));
        const value = mergeValues(was?.value, my?.value, their?.value, [...path, name], choose);
        if (value !== undefined) written.push((leads[written.length] ?? leads.at(-1)) + (their ?? my).key + value);
    }
    return theirs.open + written.join(',') + (theirs.fields.size ? theirs : mine).close;
}

/// [{from, to, lines, side}]: `lines` replace those of `base` from `from` up to, but without, `to`.
function changesOf(base, text, side) {
    const changes = [];
    let at = 0;
    let open = null;
    for (const line of diffLines(base, text)) {
        if (line.kind === 'same') open = null;
        else if (!open) changes.push((open = { from: at, to: at, lines: [], side }));
        if (line.kind === 'new') open.lines.push(line.text);
        else ++at;
        if (open) open.to = at;
    }
    return changes;
}

/// Groups the changes that overlap. Neighbours do not, but two insertions at one place do.
function groupsOf(changes) {
    const groups = [];
    for (const change of changes.sort((a, b) => a.from - b.from || a.to - b.to)) {
        const last = groups.at(-1);
        if (last && (change.from < last.to || change.to === last.from)) {
            last.to = Math.max(last.to, change.to);
            last.changes.push(change);
        } else groups.push({ from: change.from, to: change.to, changes: [change] });
    }
    return groups;
}

function mergeLines(base, mine, theirs, choose) {
    const lines = base.split('\n');
    const applied = (changes, from, to) => {
        const parts = changes.flatMap((one, i) => [lines.slice(changes[i - 1]?.to ?? from, one.from), one.lines]);
        return [...parts, lines.slice(changes.at(-1)?.to ?? from, to)].flat();
    };
    const resolve = ({ from, to, changes }) => {
        if (changes.length === 1) return changes[0];
        const of = (side) => changes.filter((change) => change.side === side);
        const sides = { mine: applied(of('mine'), from, to), theirs: applied(of('theirs'), from, to) };
        const [my, their] = [sides.mine, sides.theirs].map((side) => (side.length ? side.join('\n') : null));
        const where = to - from > 1 ? `lines ${from + 1} to ${to}` : `line ${from + 1}`;
        const keeps_mine = my === their || choose({ where, mine: my, theirs: their }) === 'mine';
        return { from, to, lines: keeps_mine ? sides.mine : sides.theirs };
    };
    const groups = groupsOf([...changesOf(base, mine, 'mine'), ...changesOf(base, theirs, 'theirs')]);
    return applied(groups.map(resolve), 0, lines.length).join('\n');
}
