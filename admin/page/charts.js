// The Load view: charts of the metrics history, from a minute to a month, and the causes of latency in that range.

import { get } from './api.js';
import { Chart } from './chart.js';
import { errorBox, h, loading, patch } from './dom.js';
import { figure, latency, micros, moment, zone } from './format.js';
import { MetricsHistory } from './metrics_history.js';
import { navigate } from './navigation.js';
import { poll } from './poll.js';
import { ALL, MissingNote, segments } from './servers.js';
import { whySlow } from './why_slow.js';

const RANGES = [
    [60, '1 min'],
    [300, '5 min'],
    [900, '15 min'],
    [3600, '1 h'],
    [86400, '1 day'],
    [31 * 86400, '31 days'],
];
const perSecond = (value) => `${figure(value)} /s`;
export const OPERATIONS = { title: 'Operations', unit: 'per second', show: perSecond, lines: [['ops', 'all']] };
export const LATENCY = {
    title: 'Latency',
    unit: 'milliseconds',
    show: latency,
    lines: [
        ['latency_avg_ms', 'avg'],
        ['latency_max_ms', 'max'],
    ],
};
const CHARTS = [
    OPERATIONS,
    LATENCY,
    {
        title: 'Log fsync',
        unit: 'microseconds',
        show: micros,
        lines: [
            ['sync_avg_us', 'avg'],
            ['sync_max_us', 'max'],
        ],
    },
    { title: 'Queued requests', unit: 'requests', lines: [['outstanding', 'queued']] },
    {
        title: 'Clients',
        unit: 'clients',
        lines: [
            ['connections', 'connections'],
            ['sessions', 'sessions'],
        ],
    },
    { title: 'Transactions', unit: 'per second', show: perSecond, lines: [['zxid_rate', 'committed']] },
    { title: 'Nodes', unit: 'nodes', lines: [['nodes', 'nodes']], from_zero: false },
    { title: 'Watches', unit: 'watches', lines: [['watches', 'watches']] },
];

/// The length of a row in seconds, and the parameter of the API that asks for so many of them.
function rowsOf(range, at) {
    const recent = at === undefined || at - range * 1000 > Date.now() - 3600_000; // seconds are kept for an hour
    if (range <= 3600 && recent) return [1, 'seconds'];
    return range <= 86400 ? [60, 'minutes'] : [3600, 'hours'];
}

/// The choices in the view's URL. `at` is the end of the time range in ms; undefined: now.
function chosenIn(query) {
    const oneOf = (name, values) => (values.includes(query.get(name)) ? query.get(name) : values[0]);
    return {
        seconds: Number(oneOf('seconds', ['900', ...RANGES.map(([range]) => String(range))])),
        at: /^\d{12,14}$/.test(query.get('at')) ? Number(query.get('at')) : undefined,
        by: oneOf('by', ['writes', 'reads', 'bytes']),
        clients: oneOf('clients', ['cost', 'requests', 'bytes']),
        group: oneOf('group', ['session', 'address']),
    };
}

/// The end of the span, in the browser's zone.
function untilField(at, choose) {
    const local = (ms) => new Date(ms - new Date(ms).getTimezoneOffset() * 60000).toISOString().slice(0, 16);
    const field = h('input', { type: 'datetime-local', value: at ? local(at) : '', 'aria-label': 'Until' });
    const submit = (event) => {
        event.preventDefault();
        choose(field.value ? new Date(field.value).getTime() : undefined);
    };
    return h(
        'form.inline',
        { on: { submit } },
        h('label', 'until ', field, ` ${zone(at ?? Date.now())}`),
        h('button.small', { type: 'submit' }, 'Show'),
        at ? h('button.small', { type: 'button', on: { click: () => choose(undefined) } }, 'Now') : null,
    );
}

export function open(shell, route, who) {
    const chosen = chosenIn(route.query);
    const { seconds, at: until } = chosen;
    const [length, unit] = rowsOf(seconds, until);
    const go = (change) => {
        const set = Object.entries({ ...chosen, ...change }).filter(([, value]) => value !== undefined);
        navigate(`#/charts?${new URLSearchParams(set)}`);
    };
    const trouble = h('div.polling-error');
    const missing = new MissingNote();
    const absent = { charts: [], tables: [] };
    function showMissing(part, members = []) {
        absent[part] = members;
        const once = new Map([...absent.charts, ...absent.tables].map((member) => [member.server, member]));
        missing.show([...once.values()]);
    }
    const grid = h('div.charts', loading('Loading the metrics'));
    const readout = h('span.readout', { 'aria-live': 'off' });
    const all = CHARTS.map((chart) => new Chart(chart, point));
    function point(share) {
        const at = all.map((chart) => chart.point(share)).find((ms) => ms !== null);
        readout.textContent = at ? moment(at, seconds) : '';
    }
    const why = whySlow(chosen, go, who, (members) => showMissing('tables', members));
    shell.setAddress('/api/v1/history', { ...ALL, [unit]: seconds / length, at: until });
    shell.view.replaceChildren(
        h(
            'div.page',
            h(
                'div.page-head',
                h('h1', 'Load'),
                segments('Range', RANGES, seconds, (range) => go({ seconds: range })),
                untilField(until, (at) => go({ at })),
                readout,
            ),
            trouble,
            why.summary,
            missing.element,
            grid,
            why.element,
        ),
    );
    const history = new MetricsHistory(seconds * 1000, length * 1000);
    const reading = poll(length === 1 ? 2000 : 30000, async (signal) => {
        try {
            const now = Date.now();
            const answer = await get('/api/v1/history', { ...ALL, [unit]: history.rowsWanted(now), at: until }, signal);
            history.add(answer, now);
            showMissing('charts', answer.missing);
            if (!grid.contains(all[0].element)) grid.replaceChildren(...all.map((chart) => chart.element));
            all.forEach((chart) => chart.update(history));
            trouble.replaceChildren();
        } catch (error) {
            if (!signal.aborted) patch(trouble, errorBox(error, () => reading.now()));
        }
    });
    return {
        close() {
            reading.stop();
            why.stop();
        },
    };
}
