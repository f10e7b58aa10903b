// A line chart over time, with a colour for each member. It is drawn in SVG, so the theme sets its colours. The values at
// the pointer are shown below it.

import { h } from './dom.js';
import { figure, tickTime, zone } from './format.js';
import { svg } from './svg.js';

const WIDTH = 480;
const HEIGHT = 110;
const BUCKETS = 240; // points on the x axis; each shows the maximum of its rows, so that no peak is lost
const STEPS_MAX = 4; // between the ticks of the y axis
const COLOURS = 7; // .member-N in views.css

export class Chart {
    /// lines: one or two of [column, name], of which the second is dashed; show(value) gives its text.
    /// `unit` labels the y axis.
    /// `point(share)` is called with the pointer's position from 0 (left) to 1 (right), or
    /// null when it leaves the chart.
    constructor({ title, unit, show = figure, lines, from_zero = true }, point) {
        Object.assign(this, { title, show, lines, from_zero });
        this.values = h('tbody');
        this.cursor = svg('line', { class: 'cursor', y1: 0, y2: HEIGHT, x1: -1, x2: -1 });
        this.plots = svg('g');
        this.grid = svg('g');
        this.y_ticks = h('div.chart-scale');
        this.x_ticks = h('div.chart-axis');
        this.x_label = h('div.chart-time');
        this.box = svg(
            'svg',
            { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: 'none', role: 'img', 'aria-label': title },
            this.grid,
            this.plots,
            this.cursor,
        );
        this.box.addEventListener('pointermove', (event) => {
            const frame = this.box.getBoundingClientRect();
            point((event.clientX - frame.left) / frame.width);
        });
        this.box.addEventListener('pointerleave', () => point(null));
        this.element = h(
            'section.chart',
            { 'aria-label': title },
            h('h3', title),
            h('div.chart-box', h('div.chart-unit', unit), this.y_ticks, this.box, this.x_ticks, this.x_label),
            h('table.chart-values', this.values),
        );
        this.history = null;
        this.share = null;
    }

    /// `history` is a MetricsHistory.
    update(history) {
        this.history = history;
        const from = history.until - history.seconds * 1000;
        const plots = history.members.flatMap(({ points }, member) =>
            this.lines.map(([column], line) => ({
                style: `plot line-${line} member-${member % COLOURS}`,
                series: buckets(points, history, history.columns.indexOf(column), from),
            })),
        );
        const values = plots.flatMap((plot) => plot.series).filter((value) => value !== null);
        const high = values.length ? Math.max(...values) : 0;
        const low = this.from_zero || !values.length ? 0 : Math.min(...values);
        this.#drawValueAxis(axisTicks(low, high));
        this.#drawTimeAxis(from, history);
        this.plots.replaceChildren(...plots.map((plot) => svg('path', { class: plot.style, d: this.#path(plot.series) })));
        this.point(this.share);
    }

    /// Shows the values at `share` of the width, or the newest ones if it is null. Returns their time in ms, or null.
    point(share) {
        this.share = share;
        if (!this.history) return null;
        const { members, until, seconds, columns } = this.history;
        const from = until - seconds * 1000;
        const x = share === null ? -1 : Math.max(0, Math.min(1, share)) * WIDTH;
        this.cursor.setAttribute('x1', x);
        this.cursor.setAttribute('x2', x);
        const at = share === null ? null : from + share * seconds * 1000;
        const readout = (member, i) => {
            const row = this.history.rowAt(member, at);
            const cell = ([column, name], line) => {
                const value = row?.[columns.indexOf(column)] ?? null;
                const legend = h('span.legend', { class: `line-${line} member-${i % COLOURS}` });
                return h('td', legend, this.lines.length > 1 && `${name} `, h('b', value === null ? '–' : this.show(value)));
            };
            return h('tr', member.server !== 0 && h('th', { scope: 'row' }, `server ${member.server}`), this.lines.map(cell));
        };
        this.values.replaceChildren(...members.map(readout));
        return at;
    }

    #drawValueAxis(ticks) {
        [this.low, this.high] = [ticks[0], ticks.at(-1)];
        const line = (y) => svg('line', { class: 'grid', x1: 0, x2: WIDTH, y1: y, y2: y });
        this.grid.replaceChildren(...ticks.map((tick) => line(this.#y(tick))));
        this.y_ticks.replaceChildren(...ticks.map((tick) => h('span', figure(tick))));
    }

    #drawTimeAxis(from, { until, seconds }) {
        this.x_ticks.replaceChildren(...[from, (from + until) / 2, until].map((at) => h('span', tickTime(at, seconds))));
        this.x_label.textContent = `time (${zone(until)})`;
    }

    #y(value) {
        return (HEIGHT * (this.high - value)) / (this.high - this.low);
    }

    #path(series) {
        let path = '';
        let pen = 'M';
        series.forEach((value, i) => {
            if (value === null) {
                pen = 'M';
                return;
            }
            const lone = pen === 'M' && (series[i + 1] ?? null) === null;
            const at = `${((i * WIDTH) / (BUCKETS - 1)).toFixed(1)} ${this.#y(value).toFixed(1)}`;
            path += `${pen}${at}${lone ? 'h0.1' : ''}`;
            pen = 'L';
        });
        return path;
    }
}

function buckets(points, { until, interval_ms }, index, from) {
    const out = Array(BUCKETS).fill(null);
    for (const { at, row } of points) {
        const value = row[index];
        if (value === null || value === undefined || at < from) continue;
        const bucket = Math.min(BUCKETS - 1, Math.floor(((at - from) / (until - from)) * BUCKETS));
        out[bucket] = Math.max(out[bucket] ?? value, value);
    }
    // If there are fewer rows than buckets, fill the gaps between known values. Longer gaps are missing rows and stay.
    const reach = Math.ceil((BUCKETS * 2.5 * interval_ms) / (until - from));
    let last = -1;
    for (let i = 0; i < BUCKETS; ++i) {
        if (out[i] === null) continue;
        if (last >= 0 && i - last <= reach) for (let j = last + 1; j < i; ++j) out[j] = out[last];
        last = i;
    }
    return out;
}

/// At least two round, whole numbers at equal distances, which enclose the range.
export function axisTicks(low, high) {
    const least = Math.max(1, (high - low) / STEPS_MAX);
    const power = 10 ** Math.floor(Math.log10(least));
    const step = power * [1, 2, 5, 10].find((factor) => factor * power >= least);
    const first = Math.floor(low / step);
    const steps = Math.max(1, Math.ceil(high / step) - first);
    return Array.from({ length: steps + 1 }, (_, i) => (first + i) * step);
}
