// A table that is updated in place. Rows are identified by a key, so that focus, selection and scroll position survive.

import { arrange, breakable, h, patch } from './dom.js';

const blank = (row) => Object.fromEntries(Object.keys(row).map((key) => [key, undefined]));
const kindOf = (column) => (column.right ? 'right' : column.wide ? 'wide' : '');

/// columns: {title, cell(row) -> node or text, by?(row) -> sort key, right?: align right, wide?: takes the remaining
/// width}
export class Table {
    /// With `reorder(order)`, the caller sorts the rows, and `by` may be any value.
    constructor(columns, { key, label, order = null, reorder = null }) {
        this.reorder = reorder;
        this.columns = columns;
        this.key = key;
        this.order = order; // {column, down}, or null: the order of update()
        this.rows = [];
        this.known = new Map(); // key -> {signature, element, row}
        this.body = h('tbody');
        this.head = h('tr');
        this.element = h('div.table-box', h('table', { 'aria-label': label }, h('thead', this.head), this.body));
        this.#drawHead();
    }

    update(rows) {
        this.rows = rows;
        const shown = this.#ordered();
        const kept = new Map();
        for (const row of shown) {
            const key = this.key(row);
            const signature = JSON.stringify(row);
            const entry = this.known.get(key) ?? { element: h('tr'), row: {} };
            // The listeners of a cell that stays see the new values.
            if (entry.signature !== signature) this.#draw(Object.assign(entry.row, blank(entry.row), row), entry.element);
            kept.set(key, { ...entry, signature });
        }
        this.known = kept;
        arrange(this.body, [...kept.values()].map((one) => one.element));
    }

    #draw(row, element) {
        const cell = (column) => {
            const title = typeof column.title === 'string' ? column.title : null; // shown in the cell on a phone
            const content = column.cell(row) ?? '–';
            const path = typeof content === 'string' && content.startsWith('/');
            return h('td', { class: kindOf(column), 'data-title': title }, path ? breakable(content) : content);
        };
        patch(element, this.columns.map(cell));
    }

    #ordered() {
        const by = this.order && this.columns[this.order.column].by;
        if (!by || this.reorder) return this.rows;
        const sign = this.order.down ? -1 : 1;
        const compare = (a, b) =>
            a === b
                ? 0
                : a === null || a === undefined
                  ? 1
                  : b === null || b === undefined
                    ? -1
                    : sign * (a < b ? -1 : 1);
        return [...this.rows].sort((a, b) => compare(by(a), by(b)));
    }

    #drawHead() {
        this.head.replaceChildren(
            ...this.columns.map((column, index) => {
                const kind = kindOf(column);
                if (!column.by) return h('th', { class: kind, scope: 'col' }, column.title);
                const mine = this.order?.column === index;
                const sort = mine ? (this.order.down ? 'descending' : 'ascending') : 'none';
                return h(
                    'th',
                    { class: kind, scope: 'col', 'aria-sort': sort },
                    h('button.sort', { type: 'button', on: { click: () => this.#orderBy(index) } }, column.title),
                );
            }),
        );
    }

    #orderBy(column) {
        const again = this.order?.column === column;
        this.order = { column, down: again ? !this.order.down : Boolean(this.columns[column].right) };
        this.#drawHead();
        if (this.reorder) this.reorder(this.order);
        else this.update(this.rows);
    }
}
