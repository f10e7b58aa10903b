// The frame around every view: navigation, server metrics, search, the health line, and the view's API request.

import { address, curl, credentials } from './api.js';
import { completePaths } from './completion.js';
import { badge, breakable, copyButton, h, iconButton } from './dom.js';
import { draftsButton } from './draft_list.js';
import { count, figure, latency } from './format.js';
import { HealthLine } from './health.js';
import * as live from './live.js';
import { icon, svg } from './svg.js';

const EVERYBODY = ['operator', 'reader', 'manager', 'application'];
const VIEWERS = ['operator', 'reader'];
const VIEWS = [
    { name: 'overview', title: 'Overview', key: 'v', roles: VIEWERS },
    { name: 'tenants', title: 'Tenants', key: 'n', roles: EVERYBODY },
    { name: 'tree', title: 'Tree', key: 't', roles: EVERYBODY },
    { name: 'search', title: 'Search', key: 'f', roles: EVERYBODY },
    { name: 'sessions', title: 'Sessions', key: 's', roles: EVERYBODY },
    { name: 'watches', title: 'Watches', key: 'w', roles: VIEWERS },
    { name: 'locks', title: 'Locks', key: 'l', roles: EVERYBODY },
    { name: 'ensemble', title: 'Ensemble', key: 'e', roles: VIEWERS },
    { name: 'charts', title: 'Load', key: 'c', roles: VIEWERS },
    { name: 'limits', title: 'Limits', key: 'i', roles: VIEWERS },
    { name: 'credentials', title: 'Credentials', key: 'r', roles: ['operator'] },
    { name: 'audit', title: 'Audit', key: 'a', roles: [...VIEWERS, 'manager'] },
    { name: 'settings', title: 'Settings', key: 'o', roles: VIEWERS },
];
const SPARK_POINTS = 60;

export class Shell {
    /// Those that the user's role may open.
    views = [];

    constructor({ search, help, signIn, signOut }) {
        this.view = h('main', { id: 'view', tabindex: '-1' });
        this.search = h('input', {
            type: 'search',
            placeholder: 'Search nodes, or go to /path',
            'aria-label': 'Search nodes, or go to a path',
            spellcheck: 'false',
            autocomplete: 'off',
            'aria-keyshortcuts': '/',
        });
        const form = h(
            'form.search',
            {
                role: 'search',
                on: {
                    submit: (event) => {
                        event.preventDefault();
                        search(this.search.value);
                    },
                },
            },
            icon('search'),
            this.search,
            completePaths(this.search),
            h('kbd', '/'),
        );
        this.nav = h('nav', { 'aria-label': 'Views' });
        this.server = h('div.server');
        this.who = h('div.who');
        this.health = new HealthLine();
        this.foot = h('footer.address');
        this.spark = svg('polyline', { class: 'spark' });
        this.operations = [];
        this.signIn = signIn;
        this.signOut = signOut;
        this.element = h(
            'div.shell',
            this.nav,
            h(
                'header.top',
                this.server,
                form,
                draftsButton(),
                h(
                    'div.top-tools',
                    this.who,
                    iconButton('sun', 'Switch between light and dark', switchTheme, { data: { theme: 'switch' } }),
                    iconButton('help', 'Keyboard (?)', () => help(this.views)),
                ),
            ),
            this.health.element,
            this.view,
            this.foot,
        );
        this.#serve({});
        live.on('server', (metrics) => this.#serve(metrics));
    }

    get home() {
        return this.views[0].name;
    }

    /// Undefined if there is no such view for this user.
    viewOf(name) {
        return this.views.find((view) => view.name === (name === 'session' ? 'sessions' : name));
    }

    mark(view) {
        const { name } = this.viewOf(view);
        if (name !== 'search') this.search.value = '';
        for (const link of this.nav.querySelectorAll('[data-view]')) {
            if (link.dataset.view === name) {
                link.setAttribute('aria-current', 'page');
                link.scrollIntoView({ block: 'nearest', inline: 'nearest' });
            } else link.removeAttribute('aria-current');
        }
    }

    /// Shows the API request behind the view.
    setAddress(path, parameters = {}) {
        const where = address(path, parameters);
        if (this.foot.dataset.address === where) return;
        this.foot.dataset.address = where;
        this.foot.replaceChildren(
            h('span.method', 'GET'),
            h('a.json', { href: where, target: '_blank', rel: 'noreferrer' }, where),
            copyButton('Copy the address', () => new URL(where, location.href).href, 'copy address'),
            copyButton('Copy as a curl command', () => curl(where), 'copy curl'),
        );
    }

    setWho(who) {
        this.views = VIEWS.filter((view) => view.roles.includes(who.manages ? 'manager' : who.role));
        const link = ({ name, key, title }) =>
            h('a', { href: `#/${name}`, data: { view: name }, title: `g ${key}` }, icon(name), h('span', title));
        const brand = h('a.brand', { href: `#/${this.home}` }, h('span.mark'), h('span', 'zabd'));
        this.nav.replaceChildren(brand, ...this.views.map(link));
        this.server.hidden = who.team;
        const role = who.operator ? 'operator' : who.team ? 'team' : 'read-only';
        const known = credentials();
        const named = known || who.user !== 'anonymous'; // a certificate needs no signing in
        const why = named
            ? `Signed in as ${who.user}`
            : who.credentials_configured
              ? 'Reading needs no credentials; sign in to make changes'
              : 'No credentials are configured, so nobody can write: set zabd.admin.operatorToken';
        this.who.replaceChildren(
            h('span.role', { class: who.can_write ? 'can-write' : '', title: why }, role),
            named ? h('span.user', who.user) : '',
            known ? iconButton('out', 'Sign out', this.signOut) : '',
            !known && who.credentials_configured ? iconButton('in', 'Sign in', this.signIn) : '',
        );
    }

    #serve(metrics) {
        if (metrics.ops_per_s !== undefined) {
            this.operations.push(metrics.ops_per_s);
            if (this.operations.length > SPARK_POINTS) this.operations.shift();
            const top = Math.max(1, ...this.operations);
            const at = (value, i) =>
                `${(60 * (i + SPARK_POINTS - this.operations.length)) / (SPARK_POINTS - 1)},${15 - (14 * value) / top}`;
            this.spark.setAttribute('points', this.operations.map(at).join(' '));
        }
        const fact = (name, value, title) =>
            h('span.fact', { title }, h('span.fact-name', name), h('span.fact-value', value));
        this.server.replaceChildren(
            h('strong.host', breakable(location.host)),
            roleBadge(metrics.role),
            fact('zxid', metrics.zxid ?? '–', 'The last transaction applied by this server'),
            h(
                'span.fact',
                { title: 'Operations per second during the last minute' },
                h('span.fact-name', 'ops/s'),
                svg('svg', { viewBox: '0 0 60 16', class: 'spark-box', 'aria-hidden': 'true' }, this.spark),
                h('span.fact-value', figure(metrics.ops_per_s)),
            ),
            fact('latency', latency(metrics.latency_avg_ms), 'Average of the last second'),
            fact('queued', count(metrics.outstanding), 'Requests not yet answered'),
        );
    }
}

export function roleBadge(role) {
    if (!role) return badge('–', 'role-none');
    return badge(role, `role-${role.replace(/[^a-z-]/g, '')}`);
}

function switchTheme() {
    const root = document.documentElement;
    const dark = root.dataset.theme
        ? root.dataset.theme === 'dark'
        : matchMedia('(prefers-color-scheme: dark)').matches;
    root.dataset.theme = dark ? 'light' : 'dark';
    localStorage.setItem('zabd.theme', root.dataset.theme);
}
