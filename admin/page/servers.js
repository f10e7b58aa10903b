// Pieces for the views that show the clients of all members.

import { badge, breakable, h } from './dom.js';
import { nodeLink, sessionLink } from './format.js';

/// The parameter that asks all members.
export const ALL = { servers: 'all' };
/// The session id reported for HTTP reads, which have no session.
export const NO_SESSION = '0x0';
const HIDDEN_REST = '/…';

/// A line that names the members without an answer. It is hidden while there are none.
export class MissingNote {
    element = h('p.missing', { role: 'note', hidden: true });

    show(missing = [], lacking = 'No data') {
        this.element.hidden = missing.length === 0;
        this.element.textContent = missing
            .map(({ server, reason }) => `${lacking} from server ${server}: ${reason}.`)
            .join(' ');
    }
}

/// A standalone server has the id 0, and gets no mark.
export const serverMark = (server) => (server ? badge(`server ${server}`, 'plain') : null);
export const serverColumn = { title: 'Server', right: true, by: (row) => row.server, cell: (row) => String(row.server || '–') };

export const sessionAnchor = (id) => (id === NO_SESSION ? 'HTTP' : h('a.mono', { href: sessionLink(id) }, id));

export const pathAnchor = (path) =>
    path.endsWith(HIDDEN_REST)
        ? h('span.name.quiet', { title: 'An ACL hides the rest of this path, or has been deleted with it' }, breakable(path))
        : h('a.name', { href: nodeLink(path) }, breakable(path));

/// Buttons of which one is pressed. `options` are pairs of a value and its title.
export const segments = (label, options, value, choose) =>
    h(
        'div.segments',
        { role: 'group', 'aria-label': label },
        options.map(([name, title]) =>
            h('button', { type: 'button', 'aria-pressed': String(name === value), on: { click: () => choose(name) } }, title),
        ),
    );
