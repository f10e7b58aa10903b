// The children of a node: a table that the server sorts and filters, and actions on the rows that the user selects.

import { get } from './api.js';
import { note } from './dialog.js';
import { errorBox, h, loading, patch } from './dom.js';
import { count, treeAddress } from './format.js';
import { keepInHistory } from './navigation.js';
import { childColumns } from './node_stat.js';
import { throttled } from './poll.js';
import { Table } from './table.js';
import { exportChildren } from './transfers.js';
import { deleteChildren } from './writes.js';

const PAGE = 100;
const PAGE_MAX = 1000;
const REFRESH_MS = 300;

export class Children {
    #items = [];
    #answer = null; // the last one: {total, matching, next}
    #selected = new Set(); // paths; only of rows that are shown
    #order = { order: 'name' };
    #abort = new AbortController();

    /// `wrote()` is called after the user has deleted children.
    constructor(path, can_write, wrote) {
        Object.assign(this, { path, wrote });
        this.refresh = throttled(REFRESH_MS, () => this.#read(), 4);
        this.filter = h('input', {
            type: 'search',
            placeholder: 'Filter by name',
            'aria-label': 'Filter the children',
            spellcheck: 'false',
            on: { input: () => this.#start() },
        });
        keepInHistory('children', this.filter);
        this.all = this.#checkbox('Select all that are shown', () => this.#items);
        const columns = [{ title: h('label.pick', this.all), cell: (row) => this.#pick(row) }, ...childColumns()];
        this.table = new Table(columns, {
            key: (row) => row.path,
            label: 'Children',
            order: { column: 1, down: false },
            reorder: ({ column, down }) => {
                this.#order = { order: columns[column].by, descending: down || null };
                this.#start();
            },
        });
        const action = (tag, title, click) => h(tag, { type: 'button', on: { click } }, title);
        this.actions = h(
            'span.actions',
            action('button.small', 'Export selected', () => this.#export()),
            can_write && action('button.small.danger-quiet', 'Delete selected', () => this.#delete()),
        );
        this.tools = h('div.inline', { hidden: true }, this.filter, this.actions);
        this.table.element.hidden = true;
        this.status = h('div.status', loading());
        this.element = h('div.child-list', this.tools, this.table.element, this.status);
        this.#read();
    }

    close() {
        this.refresh.cancel();
        this.#abort.abort();
    }

    /// Reads the first page for another order or filter. Answers for the former one are dropped.
    #start() {
        this.#abort.abort();
        this.#abort = new AbortController();
        this.#answer = null;
        this.status.replaceChildren(loading());
        this.refresh();
    }

    /// Reads the shown rows again, up to PAGE_MAX; with `cursor`, the next page.
    async #read(cursor = null) {
        const { signal } = this.#abort;
        const before = this.#items;
        const limit = cursor || !this.#answer ? PAGE : Math.min(PAGE_MAX, Math.max(PAGE, before.length));
        const wanted = { ...this.#order, filter: this.filter.value, limit, cursor, data_max: 0 };
        try {
            const { children, readable } = await get(treeAddress(this.path), wanted, signal);
            if (signal.aborted) return;
            if (!cursor && this.#answer && this.#items.length > Math.max(limit, before.length)) return this.refresh();
            const rows = [...(cursor ? before : []), ...children.items];
            this.#items = [...new Map(rows.map((row) => [row.path, row])).values()];
            this.#answer = children;
            this.#draw(readable);
        } catch (error) {
            if (!signal.aborted) this.status.replaceChildren(errorBox(error, () => this.#read(cursor)));
        }
    }

    #draw(readable) {
        const { total, matching, next } = this.#answer;
        this.#selected = new Set(this.#rowsSelected().map((row) => row.path));
        this.#drawSelection();
        this.tools.hidden = total === 0;
        this.table.element.hidden = this.#items.length === 0;
        const more = `Show more: ${count(this.#items.length)} of ${count(matching)}`;
        patch(
            this.status,
            total === 0 ? h('p.quiet', readable ? 'None.' : 'You may not read them.') : '',
            next ? h('button.link', { type: 'button', on: { click: () => this.#read(this.#answer.next) } }, more) : '',
            matching < total ? h('span.quiet', `${count(matching)} of ${count(total)} match`) : '',
        );
    }

    #drawSelection() {
        const { size } = this.#selected;
        this.table.update(this.#items);
        for (const box of this.table.body.querySelectorAll('input')) box.checked = this.#selected.has(box.value);
        this.all.checked = size > 0 && size === this.#items.length;
        this.all.indeterminate = size > 0 && !this.all.checked;
        for (const button of this.actions.querySelectorAll('button')) button.disabled = size === 0;
    }

    #pick(row) {
        const box = this.#checkbox(`Select ${row.name}`, () => [row]);
        box.value = row.path;
        return h('label.pick', box);
    }

    #checkbox(label, rows) {
        const change = ({ target }) => {
            for (const { path } of rows()) this.#selected[target.checked ? 'add' : 'delete'](path);
            this.#drawSelection();
        };
        return h('input', { type: 'checkbox', 'aria-label': label, on: { change } });
    }

    #rowsSelected() {
        return this.#items.filter((row) => this.#selected.has(row.path));
    }

    #export() {
        exportChildren(this.path, this.#rowsSelected()).catch((error) => note(error.message, 'bad'));
    }

    async #delete() {
        const rows = this.#rowsSelected();
        await deleteChildren(rows, this.wrote);
        this.wrote();
        this.refresh();
    }
}
