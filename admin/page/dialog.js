// Dialogs, and notes that disappear after a few seconds.

import { breakable, h, errorBox, loading } from './dom.js';
import { bindFields, Draft } from './drafts.js';
import { spaced, visible } from './format.js';
import { icon } from './svg.js';

const UNSURE = 'An attempt got no answer, so the change may have been made already.';

/// Opens a modal dialog with the content of `body(close)`. Resolves to the argument of close(), or undefined if the
/// user dismissed it.
export function dialog(title, body, kind = '') {
    return new Promise((resolve) => {
        const box = h('dialog', { class: kind, 'aria-label': title });
        let result;
        const close = (value) => {
            result = value;
            box.close();
        };
        box.addEventListener('close', () => {
            box.remove();
            resolve(result);
        });
        box.append(
            h(
                'header',
                h('h2', breakable(title)),
                h(
                    'button.icon-button',
                    { type: 'button', 'aria-label': 'Close', on: { click: () => close() } },
                    icon('close'),
                ),
            ),
            body(close),
        );
        document.body.append(box);
        box.showModal();
        box.querySelector('[autofocus], input, textarea, select')?.focus();
    });
}

/// A dialog with a form. Its button calls `act`; if that throws, the dialog stays open and shows the error. The button
/// is enabled while `ready()` returns true. Closing the dialog does not stop `act`: its result still counts, and its
/// error becomes a note.
///
/// `fields` ({label: field}) are kept as a draft until `act` succeeds or the user presses Cancel. So is `base`, the
/// condition of the write. With `preview`, `act` saves nothing, so the draft stays.
export async function formDialog(title, content, options) {
    const { button, danger = false, act, ready = () => true, kind = '', fields, base = {}, preview = false } = options;
    const draft = new Draft(title);
    let running = null; // of `act`, until it has ended
    const result = await dialog(
        title,
        (close) => {
            const trouble = h('div.trouble');
            let unsure = false; // an attempt got no answer
            const go = h('button', { class: danger ? 'danger' : 'primary', type: 'submit' }, button);
            const check = () => {
                go.disabled = running !== null || !ready();
            };
            const cancel = () => {
                if (!running) draft.discard();
                close();
            };
            const dismiss = h('button', { type: 'button', on: { click: cancel } }, 'Cancel');
            const form = h(
                'form',
                {
                    on: {
                        input: check,
                        change: check,
                        submit: async (event) => {
                            event.preventDefault();
                            if (running || !ready()) return;
                            go.disabled = true;
                            dismiss.textContent = 'Close';
                            trouble.replaceChildren(loading('Waiting for the server'));
                            try {
                                running = Promise.resolve(preview ? act() : draft.save(act));
                                close(await running);
                            } catch (error) {
                                unsure ||= !preview && error.unsure;
                                trouble.replaceChildren(errorBox(error), unsure ? h('p.notice', UNSURE) : '');
                                if (!form.isConnected) note(`${title}: ${error.message}`, 'bad');
                                dismiss.textContent = 'Cancel';
                                running = null;
                                check();
                            }
                        },
                    },
                },
                draft.state && h('p.notice', 'This is your draft. Cancel discards it.'),
                content,
                trouble,
                h('footer', dismiss, go),
            );
            if (fields) bindFields(draft, form, fields, base);
            check();
            return form;
        },
        kind,
    );
    return result ?? (preview ? undefined : running?.catch(() => undefined));
}

/// Asks for confirmation. With `typed`, the user must type that text first. `ready` is as in formDialog().
export function confirmAction(title, explanation, { button, typed = null, ready = () => true, act }) {
    const field =
        typed === null
            ? null
            : h('input', {
                  type: 'text',
                  autocomplete: 'off',
                  spellcheck: 'false',
                  autofocus: true,
                  'aria-label': `Type ${typed} to confirm`,
              });
    const label = field && h('label', h('span', 'Type ', h('code', spaced(typed)), ' to confirm'), field);
    const content = h('div.stack', explanation, label);
    const confirmed = () => !field || visible(spaced(field.value)) === visible(spaced(typed));
    return formDialog(title, content, { button, danger: true, act, ready: () => ready() && confirmed() });
}

/// Shows a note for a few seconds; errors and notes with a `button` stay until the user dismisses them.
export function note(text, kind = 'good', button = null) {
    let list = document.querySelector('.notes');
    if (!list) {
        list = h('div.notes', { role: 'status', 'aria-live': 'polite' });
        document.body.append(list);
    }
    const dismiss = () => one.remove();
    const one = h(
        'div.note',
        { class: kind },
        h('span', text),
        button,
        h('button.icon-button', { type: 'button', 'aria-label': 'Dismiss', on: { click: dismiss } }, icon('close')),
    );
    list.append(one);
    while (list.children.length > 4) list.firstChild.remove();
    if (kind !== 'bad' && !button) setTimeout(dismiss, 5000);
}
