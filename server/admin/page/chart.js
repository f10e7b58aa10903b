// A line chart over time, with a colour for each member. It is drawn in SVG, so the theme sets its colours. The values at
// the pointer are shown below it.

import { h } from './dom.js';
import { figure, moment } from './format.js';
import { svg } from './svg.js';

const WIDTH = 480;
const HEIGHT = 110;
const BUCKETS = 240; // points on the x axis; each shows the maximum of its rows, so that no peak is lost
const COLOURS = 7; // .member-N in views.css

export class Chart {
    /// lines: one or two of [column, name], of which the second is dashed; show(value) gives its text.
    /// `point(share)` is called with the pointer's position from 0 (left) to 1 (right), or
    /// null when it leaves the chart.
    constructor({ title, show = figure, lines, from_zero = true }, point) {
        Object.assign(this, { title, show, lines, from_zero });
        this.values = h('tbody');
        this.cursor = svg('line', { class: 'cursor', y1: 0, y2: HEIGHT, x1: -1, x2: -1 });
        this.plots = svg('g');
        this.grid = [0.25, 0.5, 0.75].map((share) =>
            svg('line', { class: 'grid', x1: 0, x2: WIDTH, y1: HEIGHT * share, y2: HEIGHT * share }),
        );
        this.top = h('span.chart-top');
        this.bottom = h('span.chart-bottom');
        this.from = h('span');
        this.until = h('span');
        this.box = svg(
            'svg',
            { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: 'none', role: 'img', 'aria-label': title },
            ...this.grid,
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
            h('div.chart-box', this.top, this.bottom, this.box),
            h('div.chart-axis', this.from, this.until),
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
        this.high = this.from_zero ? rounded(high, low) : high;
        this.low = low === high && !this.from_zero ? Math.max(0, low - 1) : low;
        this.plots.replaceChildren(...plots.map((plot) => svg('path', { class: plot.style, d: this.#path(plot.series) })));
        this.top.textContent = this.show(this.high);
        this.bottom.textContent = this.from_zero ? '' : this.show(this.low);
        this.from.textContent = moment(from, history.seconds);
        this.until.textContent = moment(history.until, history.seconds);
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

    #y(value) {
        return HEIGHT - ((value - this.low) / Math.max(1e-9, this.high - this.low)) * (HEIGHT - 4) - 1;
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

/// The next round number at or above `high`.
function rounded(high, low) {
    if (high <= low) return low + 1;
    const power = 10 ** Math.floor(Math.log10(high));
    return [1, 1.5, 2, 3, 4, 5, 7, 10].map((step) => step * power).find((step) => step >= high);
}
