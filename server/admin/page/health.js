// The status line above every view. It shows the ensemble's health as the UI's server sees it. If that server is
// unreachable, it shows how stale the displayed data is.

import { get } from './api.js';
import { h } from './dom.js';
import { ago, duration, shortTime } from './format.js';
import * as live from './live.js';
import { poll } from './poll.js';

const REFRESH_MS = 2000;

export class HealthLine {
    #text = h('span');
    #time = h('span.quiet', { 'aria-live': 'off' });
    #retry = h('button.small', { type: 'button', on: { click: () => live.tryNow() } }, 'Retry now');
    #health = null;
    #reading = null;

    constructor() {
        this.element = h('div.health', { role: 'status', hidden: true }, this.#text, this.#time, this.#retry);
        live.on('state', () => this.#draw());
        live.on('role', () => this.#reading?.now());
        setInterval(() => lost() && this.#draw(), 1000);
    }

    start() {
        this.stop();
        this.#reading = poll(REFRESH_MS, async (signal) => {
            // If this fails, the event stream reports the lost connection.
            const ensemble = await get('/api/v1/ensemble', {}, signal).catch(() => null);
            if (ensemble) this.show(ensemble.health);
        });
    }

    stop() {
        this.#reading?.stop();
        this.#reading = null;
    }

    /// `health` is that of an answer of /api/v1/ensemble.
    show(health) {
        this.#health = health;
        this.#draw();
    }

    #draw() {
        const gone = lost();
        const { level, text, since_ms: since } = this.#health ?? {};
        this.element.hidden = !gone && !text;
        this.element.dataset.level = gone ? 'lost' : level;
        document.documentElement.classList.toggle('disconnected', gone);
        write(this.#text, gone ? `Connection lost: ${live.state.error}` : text);
        write(this.#time, gone ? `${age()} ${nextAttempt()}` : since ? `since ${shortTime(since)}` : '');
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
