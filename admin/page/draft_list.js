// The list of the user's drafts. It works offline, and includes drafts of deleted nodes.

import { dialog } from './dialog.js';
import { breakable, h } from './dom.js';
import { Draft, onDraftsChanged, ownDrafts } from './drafts.js';

/// The button that opens the list. It is hidden while there is no draft.
export function draftsButton() {
    const button = h('button.small.drafts', { type: 'button', hidden: true, on: { click: showDrafts } });
    onDraftsChanged(() => {
        const drafts = ownDrafts();
        button.hidden = drafts.length === 0;
        button.textContent = `Drafts: ${drafts.length}${drafts.some((one) => one.volatile) ? ', do not reload' : ''}`;
    });
    return button;
}

function showDrafts() {
    const hint = h('p.hint', 'Not saved yet. To continue, open the same form again. Closing this tab discards them.');
    dialog('Drafts', (close) => h('form.stack', hint, ownDrafts().map((draft) => draftView(draft, close))), 'wide');
}

function draftView({ title, link, text, volatile }, close) {
    const discard = () => {
        new Draft(title).discard();
        view.remove();
        if (ownDrafts().length === 0) close();
    };
    const view = h(
        'section',
        h(
            'div.inline',
            h('a.name.grow', { href: link, on: { click: () => close() } }, breakable(title)),
            h('button.small.danger-quiet', { type: 'button', on: { click: discard } }, 'Discard'),
        ),
        volatile && h('p.bad', 'This draft does not fit into the browser’s storage. Save or copy it before you reload.'),
        h('textarea', { value: text, readonly: true, rows: 6, 'aria-label': `Draft: ${title}` }),
    );
    return view;
}
