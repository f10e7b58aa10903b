// Entry point of the admin UI: signs in, opens the view named by the URL, and handles shortcuts for all views.
//
// A view is a module with open(shell, route, session) -> {close(), move?(route) -> bool}. `move` changes to another
// route of the same view; without it, or if it returns false, the view is opened again.

import * as api from './api.js';
import { errorBox, h, loading, rememberFocus } from './dom.js';
import { discardAllDrafts, ownDrafts, useDraftsOf } from './drafts.js';
import { nodeLink } from './format.js';
import { whoami } from './head_start.js';
import { keys, showHelp } from './keys.js';
import * as live from './live.js';
import { confirmAction, note } from './dialog.js';
import { navigate } from './navigation.js';
import { Shell } from './shell.js';
import { signIn } from './signin.js';
import { userOf } from './user.js';
import * as audit from './audit.js';
import * as charts from './charts.js';
import * as credentials from './credentials.js';
import * as ensemble from './ensemble.js';
import * as limits from './limits.js';
import * as locks from './locks.js';
import * as overview from './overview.js';
import * as search from './search.js';
import * as session from './session.js';
import * as sessions from './sessions.js';
import * as settings from './settings.js';
import * as tenants from './tenants.js';
import * as tree from './tree_view.js';
import * as watches from './watches.js';

const modules = {
    overview, tree, search, sessions, session, watches, locks, ensemble, charts, tenants, limits, credentials, audit, settings,
};
const shell = new Shell({ search: searchFor, help: showHelp, signIn: offerToSignIn, signOut });
let who = null;
let opened = null; // {name, view}
let asking = false; // the sign-in form is open

/// "#/tree/a%20b?x=1" -> {view: "tree", path: "/a b", query}
function route() {
    const [path, query] = location.hash.replace(/^#\/?/, '').split('?', 2);
    const [view, ...rest] = path.split('/');
    const decoded = rest.map((part) => {
        try {
            return decodeURIComponent(part);
        } catch {
            return part; // a % that is not an escape, in an address typed by hand
        }
    });
    return {
        view: view || shell.home,
        path: `/${decoded.filter(Boolean).join('/')}`,
        query: new URLSearchParams(query ?? ''),
    };
}

const isOfFormerUser = () => ![undefined, 'anonymous', who.user].includes(history.state?.user);

function show() {
    if (!who) return;
    // Going back must not show what a former user of this tab has searched for or opened.
    if (isOfFormerUser()) history.replaceState(null, '', `#/${shell.home}`);
    history.replaceState({ ...history.state, user: who.user }, '');
    const to = route();
    const module = modules[to.view];
    const offered = shell.viewOf(to.view);
    if (!offered) {
        location.replace(`#/${shell.home}`);
        return;
    }
    for (const dialog of document.querySelectorAll('dialog')) dialog.close(); // it belongs to the former route
    shell.mark(to.view);
    const same_view = opened?.name === to.view;
    if (same_view && opened.view.move?.(to)) return;
    const restoreFocus = same_view ? rememberFocus(shell.view) : null;
    opened?.view.close();
    shell.view.replaceChildren();
    shell.view.className = `view-${to.view}`;
    document.title = `${offered.title} · ${location.host}`;
    opened = { name: to.view, view: module.open(shell, to, who) };
    restoreFocus?.();
}

async function begin() {
    document.body.replaceChildren(h('div.start', loading('Connecting to the server')));
    try {
        who = await userOf(await whoami());
    } catch (error) {
        // A certificate may have no role. A member without a quorum may not know whether a token is still valid.
        if (error.status === 403 || (error.status === 503 && api.credentials())) askForCredentials(error);
        else if (error.status !== 401) document.body.replaceChildren(h('div.start', errorBox(error, begin)));
        return;
    }
    asking = false;
    useDraftsOf(who);
    shell.setWho(who);
    document.body.replaceChildren(shell.element);
    if (!who.team) shell.health.start(); // first, so that it gets a connection that is open already
    live.start({ with_metrics: !who.team });
    if (isOfFormerUser()) history.replaceState(null, ''); // signing in stays at the address that the tab shows
    show();
}

async function askForCredentials(error) {
    if (asking) return;
    asking = true;
    end();
    const [, why, hint] = error.message.match(/^(.*?)(?:\. (.*))?$/s); // a 401 goes on to say where the token is
    const wrong = api.credentials() ? why : null;
    api.forget();
    const retry = () => {
        asking = false;
        begin();
    };
    document.body.replaceChildren(h('div.start', loading()));
    const is_open = wrong && (await whoami().catch(() => false));
    document.body.replaceChildren(signIn(wrong, retry, { goBack: is_open ? retry : null, hint }));
}

/// If reading needs no credentials, users open the form themselves to get write access.
function offerToSignIn() {
    end();
    const hint = 'Unless a zoo.cfg sets it, the token is in zabd/operator-token in the data directory.';
    document.body.replaceChildren(signIn(null, begin, { goBack: begin, hint }));
}

function end() {
    opened?.view.close();
    opened = null;
    who = null;
    live.stop();
    shell.health.stop();
}

/// Loading the page again leaves nothing of this user in its memory.
async function signOut() {
    const lost = h('p', `Your unsaved drafts are discarded: ${ownDrafts().map((draft) => draft.title).join(', ')}.`);
    if (ownDrafts().length > 0 && !(await confirmAction('Sign out', lost, { button: 'Sign out', act: () => true }))) return;
    end();
    api.forget();
    discardAllDrafts();
    history.replaceState(null, '', location.pathname);
    location.reload();
}

/// Spaces count, because a name may begin or end with one.
function searchFor(wanted) {
    if (!wanted) return;
    if (wanted.includes('*')) navigate(`#/search?${new URLSearchParams({ q: wanted, match: 'glob' })}`);
    else if (wanted.startsWith('/')) navigate(nodeLink(wanted.replace(/\/+$/, '') || '/'));
    else navigate(`#/search?${new URLSearchParams({ q: wanted })}`);
    shell.search.blur();
}

api.onRefused(askForCredentials);
let role_known = null; // a stream starts with the current role, which is no change
live.on('role', (event) => {
    const role = `${event.role} ${event.leader} ${event.epoch}`;
    if (role_known !== null && role !== role_known) {
        const led = event.leader === null ? '' : `; server ${event.leader} is the leader of epoch ${event.epoch}`;
        note(`This server is now ${event.role}${led}`, event.leader === null ? 'warn' : 'good');
    }
    role_known = role;
});
keys(shell, () => opened?.view);
addEventListener('hashchange', show);
begin();
