// Keyboard shortcuts for all views, and the dialog that lists them.

import { dialog } from './dialog.js';
import { h } from './dom.js';
import { navigate } from './navigation.js';

const CHORD_MS = 1500;

/// `view()` returns the open view. Its `keys` ({letter: function}) replace equal keys of the page. If its
/// `admits(key)` returns false, the key is no shortcut.
export function keys(shell, view) {
    let chord_until = 0;
    document.addEventListener('keydown', (event) => {
        if (event.ctrlKey || event.metaKey || event.altKey || document.querySelector('dialog[open]')) return;
        const typing = event.target.closest?.('input, textarea, select');
        if (typing) {
            if (event.key === 'Escape') shell.view.focus();
            return;
        }
        if (!shell.element.isConnected) return;
        if (view()?.admits?.(event.key) === false) return;
        if (Date.now() < chord_until) {
            chord_until = 0;
            const to = shell.views.find((one) => one.key === event.key);
            if (to) {
                navigate(`#/${to.name}`);
                event.preventDefault();
            }
            return;
        }
        const act = {
            g: () => {
                chord_until = Date.now() + CHORD_MS;
            },
            '/': () => {
                shell.search.focus();
                shell.search.select();
            },
            '?': () => showHelp(shell.views),
            ...view()?.keys,
        }[event.key];
        if (!act) return;
        event.preventDefault();
        act();
    });
}

export function showHelp(views) {
    const row = (keys_of, what) =>
        h(
            'tr',
            h(
                'td',
                keys_of.map((key) => h('kbd', key)),
            ),
            h('td', what),
        );
    const group = (title, rows) => h('section', h('h3', title), h('table', h('tbody', rows)));
    return dialog(
        'Keyboard',
        () =>
            h(
                'div.help-columns',
                group(
                    'Go to',
                    views.map((view) => row(['g', view.key], view.title)),
                ),
                h(
                    'div',
                    group('In every view', [
                        row(['/'], 'Search, or go to a path'),
                        row(['Tab'], 'Complete a path'),
                        row(['?'], 'Show this list'),
                        row(['Esc'], 'Close a dialog, leave a field'),
                    ]),
                    group('In the tree', [
                        row(['↑', '↓'], 'Previous, next node'),
                        row(['→'], 'Expand, then go to the first child'),
                        row(['←'], 'Collapse, then go to the parent'),
                        row(['Enter'], 'Show the node'),
                        row(['Home', 'End'], 'First, last node'),
                    ]),
                    group('At a node', [
                        row(['e'], 'Edit the data'),
                        row(['n'], 'Create a child'),
                        row(['y'], 'Copy the path'),
                        row(['u'], 'Go to the parent'),
                        row(['Ctrl', 'S'], 'While editing: review, then save'),
                    ]),
                ),
            ),
        'wide',
    );
}
