// A list that is loaded page by page. While it is shown, all loaded entries are read again at intervals.

import { get } from './api.js';
import { errorBox, h, loading, patch } from './dom.js';
import { count } from './format.js';
import { poll } from './poll.js';

const PAGE = 100;
const PAGE_MAX = 1000;

export class Paged {
    /// `path` and parameters() define the request, items(answer) returns its entries, draw(items, answer) shows them.
    /// size(items) counts what the limit of a page counts, and total(answer) says how many of these there are.
    constructor({ path, parameters = () => ({}), items, draw, size = (all) => all.length, total = (answer) => answer.total, interval_ms = 4000 }) {
        Object.assign(this, { path, parameters, items, draw, size, total });
        this.shown = [];
        this.next = null;
        this.status = h('div.status', loading());
        this.poll = poll(interval_ms, (signal) => this.#read(signal));
    }

    stop() {
        this.poll.stop();
    }

    now() {
        return this.poll.now();
    }

    async #read(signal) {
        try {
            const limit = Math.min(PAGE_MAX, Math.max(PAGE, this.size(this.shown)));
            const answer = await get(this.path, { ...this.parameters(), limit }, signal);
            const fresh = this.items(answer);
            // Entries beyond PAGE_MAX are not read again.
            if (this.size(this.shown) > PAGE_MAX && answer.next) this.shown = [...fresh, ...this.shown.slice(fresh.length)];
            else [this.shown, this.next] = [fresh, answer.next];
            this.#draw(answer);
        } catch (error) {
            if (!signal.aborted) patch(this.status, errorBox(error, () => this.now()));
        }
    }

    async more() {
        try {
            const answer = await get(this.path, { ...this.parameters(), limit: PAGE, cursor: this.next });
            this.shown = [...this.shown, ...this.items(answer)];
            this.next = answer.next;
            this.#draw(answer);
        } catch (error) {
            this.status.replaceChildren(errorBox(error, () => this.more()));
        }
    }

    #draw(answer) {
        this.draw(this.shown, answer);
        const of = this.total(answer) === undefined ? '' : ` of ${count(this.total(answer))}`;
        patch(
            this.status,
            this.next
                ? h(
                      'button.link',
                      { type: 'button', on: { click: () => this.more() } },
                      `Show more: ${count(this.size(this.shown))}${of}`,
                  )
                : '',
        );
    }
}
