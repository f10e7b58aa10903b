// Drafts: what the user has typed into the editor or a dialog, and has neither saved nor discarded.
//
// A form stores its draft at every input, and starts from it when it opens again. So no other code has to protect a form:
// a view may be closed or redrawn at any time.
//
// Storage  sessionStorage, which survives a reload and ends with the tab. A draft that does not fit is only in memory.
// Users    A draft is shown only to the user who typed it. It outlives the credentials, but not signing out.

const PREFIX = `zabd.draft${location.pathname} `; // another sub-path of a proxy may lead to another ensemble
const listeners = new Set();
const drafts = new Map(); // key in the storage -> {user, title, link, text, state, volatile?}
let user = null;

for (const key of Object.keys(sessionStorage).filter((one) => one.startsWith(PREFIX))) {
    drafts.set(key, JSON.parse(sessionStorage.getItem(key)));
}
addEventListener('beforeunload', (event) => drafts.size > 0 && event.preventDefault());

const changed = () => listeners.forEach((listener) => listener());
export const onDraftsChanged = (listener) => listeners.add(listener);
export const ownDrafts = () => [...drafts.values()].filter((draft) => draft.user === user);

export function useDraftsOf(who) {
    user = who.can_write ? who.user : null;
    changed();
}

export function discardAllDrafts() {
    for (const key of drafts.keys()) sessionStorage.removeItem(key);
    drafts.clear();
}

/// The draft of one form, which its title identifies.
export class Draft {
    #key;
    #origin;

    constructor(title) {
        this.#key = PREFIX + JSON.stringify([user, title]);
        this.#origin = { user, title, link: location.hash || '#/' };
    }

    /// What keep() was given, or undefined.
    get state() {
        return drafts.get(this.#key)?.state;
    }

    get text() {
        return drafts.get(this.#key)?.text;
    }

    /// `text` is for the user to read and copy. `state` is JSON, with whatever else the form needs to resume.
    keep(text, state) {
        const draft = { ...this.#origin, text, state };
        drafts.set(this.#key, draft);
        try {
            sessionStorage.setItem(this.#key, JSON.stringify(draft));
        } catch {
            draft.volatile = true;
        }
        changed();
    }

    discard() {
        drafts.delete(this.#key);
        sessionStorage.removeItem(this.#key);
        changed();
    }

    /// Ends the draft if `write()` succeeds, unless the user has typed more meanwhile.
    async save(write) {
        const sent = this.text;
        const result = await write();
        if (this.text === sent) this.discard();
        return result;
    }
}

/// Fills `fields` ({label: field}) and `base` from the draft, and keeps them in it after each input in `form`. A field is a
/// checkbox or has a `value`. If that is no string, it also has a `text`.
export function bindFields(draft, form, fields, base) {
    const entries = Object.entries(fields);
    const property = (field) => (field.type === 'checkbox' ? 'checked' : 'value');
    const values = () => Object.fromEntries(entries.map(([label, field]) => [label, field[property(field)]]));
    const text = () => entries.map(([label, field]) => `${label}: ${field.text ?? field[property(field)]}`).join('\n');
    const untouched = text();
    Object.assign(base, draft.state?.base);
    for (const [label, field] of entries) {
        if (draft.state?.values[label] === undefined) continue;
        field[property(field)] = draft.state.values[label];
        field.dispatchEvent?.(new Event('change'));
    }
    form.addEventListener('input', () => {
        if (text() === untouched) draft.discard();
        else draft.keep(text(), { values: values(), base: { ...base } });
    });
}
