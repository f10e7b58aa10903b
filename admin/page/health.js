// The status line above every view. It shows the ensemble's health as the UI's server sees it. If that server is
// unreachable, it shows how stale the displayed data is. If it has no quorum, it marks the data as stale.
//
// Only this line polls /api/v1/ensemble. Views get the answers through follow().

import { get, onStale } from './api.js';
import { h } from './dom.js';
import { ago, duration, shortTime } from './format.js';
import * as live from './live.js';
import { poll } from './poll.js';

const REFRESH_MS = 2000;
const STALE_MS = 10000; // after a read that the ensemble could not confirm

export class HealthLine {
    #text = h('span');
    #time = h('span.quiet', { 'aria-live': 'off' });
    #stale = h('strong.stale', { hidden: true }, 'The data shown may be stale.');
    #stale_until = 0;
    #warnings = h('a', { href: '#/overview' });
    #retry = h('button.small', { type: 'button', on: { click: () => live.tryNow() } }, 'Retry now');
    #last = {}; // {ensemble, error}
    #followers = new Set();
    #reading = null;

    constructor() {
        const parts = [this.#text, this.#time, this.#stale, this.#warnings, this.#retry];
        this.element = h('div.health', { role: 'status', hidden: true }, ...parts);
        onStale(() => {
            this.#stale_until = Date.now() + STALE_MS;
            this.#draw();
        });
        live.on('state', () => this.#draw());
        live.on('role', () => this.refresh());
        setInterval(() => lost() && this.#draw(), 1000);
    }

    start() {
        this.stop();
        this.#reading = poll(REFRESH_MS, async (signal) => {
            const news = await get('/api/v1/ensemble', {}, signal).then(
                (ensemble) => ({ ensemble }),
                (error) => ({ ...this.#last, error }),
            );
            if (signal.aborted) return;
            this.#last = news;
            this.#draw();
            this.#followers.forEach((follower) => follower(news));
        });
    }

    stop() {
        this.#reading?.stop();
        this.#reading = null;
        this.#last = {};
    }

    refresh = () => this.#reading?.now();

    /// Calls `follower({ensemble, error})` now and after each request, until the returned function is called.
    /// `ensemble` is the last answer, if there is one. `error` is set if the last request has failed.
    follow(follower) {
        this.#followers.add(follower);
        follower(this.#last);
        this.refresh();
        return () => this.#followers.delete(follower);
    }

    #draw() {
        const gone = lost();
        const { level, text, since_ms: since } = this.#last.ensemble?.health ?? {};
        const warnings = gone ? 0 : (this.#last.ensemble?.warnings.length ?? 0);
        this.#stale.hidden = gone || (this.#last.ensemble?.serving !== false && Date.now() >= this.#stale_until);
        this.element.hidden = !gone && !text && this.#stale.hidden;
        this.element.dataset.level = gone ? 'lost' : level === 'ok' && warnings > 0 ? 'warning' : level;
        document.documentElement.classList.toggle('disconnected', gone);
        write(this.#text, gone ? `Connection lost: ${live.state.error}` : text);
        write(this.#time, gone ? `${age()} ${nextAttempt()}` : since ? `since ${shortTime(since)}` : '');
        write(this.#warnings, warnings === 1 ? '1 warning' : `${warnings} warnings`);
        this.#warnings.hidden = warnings === 0;
        this.#retry.hidden = !gone;
    }
}

export const lost = () => !live.state.connected && live.state.error !== null;
const age = () => `Last answer ${ago(live.state.heard_at)}; all data shown is from then.`;

function nextAttempt() {
    const wait = live.state.retry_at - Date.now();
    return wait > 0 ? `Next attempt in ${duration(Math.ceil(wait / 1000) * 1000)}` : 'Reconnecting';
}

/// Screen readers read a line again when it is written, so it is only written when it has changed.
function write(element, text) {
    if (element.textContent !== text) element.textContent = text ?? '';
}
