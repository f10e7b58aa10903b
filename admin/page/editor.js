// Editor for a znode's data. The user edits, reviews the differences and saves, on condition that the node was neither
// changed nor replaced. Otherwise the editor shows both texts and their differences, and the user merges them or picks one.
//
// Line ends A text field only has \n. If all lines end in \r\n, that is restored when saving. Data with mixed line ends
//           is edited as hex, which preserves them.

import { get, put } from './api.js';
import { prettyJson, wrapped } from './data_view.js';
import { diffView } from './diff.js';
import { errorBox, h, loading } from './dom.js';
import { Draft } from './drafts.js';
import { ago, bytes, treeAddress, unchanged, visible } from './format.js';
import { merge } from './merge.js';

const DATA_MAX = 4 << 20;
const REPLACED = 'This node has been deleted and created again.';

export const dataDraft = (path) => new Draft(`Data of ${path}`);

export class Editor {
    /// `closed(saved)` is called once, when the editor closes.
    constructor(path, closed) {
        this.path = path;
        this.closed = closed;
        this.draft = dataDraft(path);
        this.body = h('div.editor-body', loading('Reading the data'));
        this.trouble = h('div.trouble');
        this.notice = h('div.notice', { hidden: true, role: 'status' });
        this.element = h(
            'div.editor',
            { tabindex: '-1', on: { keydown: (event) => this.#key(event) } },
            this.notice,
            this.body,
            this.trouble,
        );
    }

    /// Resumes from the draft, or reads the data.
    async open() {
        this.element.focus(); // until there is a text field
        this.base = this.draft.state ?? (await this.#read());
        const value = this.draft.text ?? this.base.text;
        this.was_json = this.base.format === 'json';
        this.text = h('textarea', {
            value,
            spellcheck: 'false',
            autocapitalize: 'off',
            'aria-label': `Data of ${this.path}`,
            rows: Math.min(30, Math.max(8, value.split('\n').length + 1)),
            on: { input: () => this.#edited() },
        });
        this.#write();
    }

    get loading() {
        return !this.text;
    }

    /// Says how the node differs from the one that is being edited. `node` is null if there is none.
    compareWith(node) {
        if (!this.base) return;
        const change = changeOf(this.base, node);
        if (change && node?.readable && this.unanswered !== undefined) this.#findOwnChange();
        const compare = h('button.small', { type: 'button', on: { click: () => this.#conflict() } }, 'Compare');
        this.notice.hidden = !change;
        if (change !== this.change) this.notice.replaceChildren(`${change} `, node?.readable ? compare : '');
        this.change = change;
    }

    #dirty() {
        return this.text?.value !== this.base?.text;
    }

    #edited() {
        if (this.#dirty()) this.draft.keep(this.text.value, this.base);
        else this.draft.discard();
        this.#drawState();
    }

    #cancel() {
        this.draft.discard();
        this.closed(false);
    }

    #rebase(base, text) {
        this.base = base;
        this.text.value = text;
        this.notice.hidden = true;
        this.#write();
        this.#edited();
    }

    /// Reads all data, in a format that survives editing.
    async #read() {
        let node = await get(treeAddress(this.path), { data_max: DATA_MAX, limit: 1 });
        const value = node.data?.value ?? '';
        if (node.data?.truncated) throw new Error(`the data (${bytes(node.data.size)}) is too large to edit here`);
        const lone = value.replaceAll('\r\n', '');
        if (node.data && node.data.format !== 'hex' && value.includes('\r') && /[\r\n]/.test(lone)) {
            node = await get(treeAddress(this.path), { data_max: DATA_MAX, limit: 1, format: 'hex' });
        }
        if (!node.readable) throw new Error('you may not read this node');
        return baseOf(node);
    }

    #write() {
        const { format, crlf, version } = this.base;
        this.state = h('span.quiet');
        const tidy = () => {
            if (this.#invalid()) return;
            this.text.value = prettyJson(this.text.value);
            this.#edited();
        };
        this.body.replaceChildren(
            this.text,
            h(
                'footer',
                this.state,
                h(
                    'span.quiet',
                    `from version ${version}`,
                    crlf ? ', lines end in CR LF' : '',
                    format === 'hex' ? ', hex digits' : '',
                ),
                h('span.grow'),
                this.was_json ? h('button', { type: 'button', on: { click: tidy } }, 'Indent') : null,
                h('button', { type: 'button', on: { click: () => this.#cancel() } }, 'Cancel'),
                h('button.primary', { type: 'button', title: 'Ctrl+S', on: { click: () => this.#review() } }, 'Review'),
            ),
        );
        this.forward = () => this.#review();
        this.#drawState();
        this.text.focus();
    }

    #drawState() {
        const trouble = this.#invalid();
        const unseen = visible(this.text.value) === this.text.value ? '' : ', with characters that only Review shows';
        this.state.textContent = visible(trouble ?? bytes(this.#size()) + unseen);
        this.state.classList.toggle('bad', Boolean(trouble));
    }

    #size() {
        return this.base.format === 'hex'
            ? this.#payload().value.length / 2
            : new TextEncoder().encode(this.#payload().value).length;
    }

    /// Why the text is invalid, or null. Invalid JSON can be saved, invalid hex cannot.
    #invalid() {
        if (this.base.format === 'hex') {
            return /^([0-9a-f]{2})*$/i.test(this.#payload().value) ? null : 'Invalid hex: each byte needs two digits';
        }
        if (!this.was_json) return null;
        try {
            JSON.parse(this.text.value);
            return null;
        } catch (error) {
            return `Invalid JSON: ${error.message}`;
        }
    }

    #payload() {
        const text = this.text.value;
        if (this.base.format === 'hex') return { format: 'hex', value: text.replace(/\s/g, '') };
        return { format: 'text', value: this.base.crlf ? text.replaceAll('\n', '\r\n') : text };
    }

    #review() {
        this.trouble.replaceChildren();
        if (!this.#dirty()) {
            this.trouble.replaceChildren(h('p.quiet', 'There are no changes to review.'));
            return;
        }
        const broken = this.#invalid();
        if (broken && this.base.format === 'hex') return;
        const save = h(
            'button.primary',
            { type: 'button', title: 'Ctrl+S', on: { click: () => this.#save(this.base) } },
            'Save',
        );
        this.body.replaceChildren(
            h('h3', `Your changes to version ${this.base.version}`),
            broken ? h('p.bad', broken) : '',
            diffView(this.base.text, this.text.value, 'Your change'),
            h(
                'footer',
                h('span.grow'),
                h('button', { type: 'button', on: { click: () => this.#write() } }, 'Continue editing'),
                save,
            ),
        );
        this.forward = () => this.#save(this.base);
        save.focus();
    }

    async #save(over) {
        if (this.saving) return;
        this.saving = true;
        const text = this.text.value;
        this.trouble.replaceChildren();
        try {
            await this.draft.save(() => put(treeAddress(this.path), { data: this.#payload(), ...unchanged(over) }));
            this.#saved();
        } catch (error) {
            if (error.unsure) this.unanswered = text;
            if (error.code !== 'BadVersion') this.trouble.replaceChildren(errorBox(error));
            if (await this.#findOwnChange()) return;
            if (error.code === 'BadVersion') await this.#conflict();
        } finally {
            this.saving = false;
        }
    }

    #saved() {
        if (!this.draft.state) this.closed(true);
        else this.trouble.replaceChildren(h('p.quiet', 'The reviewed text is saved. What you have typed since is not.'));
    }

    /// A save that got no answer has succeeded if the node has its text.
    async #findOwnChange() {
        const sent = this.unanswered;
        const now = sent !== undefined && (await this.#read().catch(() => null));
        const plain = (text) => (this.base.format === 'hex' ? text.replace(/\s/g, '').toLowerCase() : text);
        if (!now || plain(now.text) !== plain(sent)) return false;
        if (this.unanswered === undefined) return true; // found meanwhile
        this.unanswered = undefined;
        if (this.text.value === sent) this.draft.discard();
        else this.#rebase(now, this.text.value);
        this.#saved();
        return true;
    }

    async #conflict() {
        let theirs;
        try {
            theirs = await this.#read();
        } catch (error) {
            this.trouble.replaceChildren(errorBox(error));
            return;
        }
        this.notice.hidden = true;
        this.forward = () => {};
        const yours = this.text.value;
        const part = (title, ...content) => h('section', h('h4', title), ...content);
        const plain = (text, label) => h('pre.data', { 'aria-label': label, tabindex: '0' }, text);
        const reload = () => this.#rebase(theirs, theirs.text);
        const keep = () => this.#merge(theirs);
        const overwrite = () => this.#save(theirs);
        this.body.replaceChildren(
            h(
                'div.conflict',
                { role: 'region', 'aria-label': 'Conflict' },
                h('h3', 'The node has changed since you started editing'),
                h(
                    'p',
                    theirs.czxid !== this.base.czxid && `${REPLACED} `,
                    `You edited version ${this.base.version}. The server has version ${theirs.version}, `,
                    `written ${ago(theirs.mtime_ms)}. `,
                    'Your text is not saved yet, and not lost.',
                ),
                h(
                    'div.sides',
                    part(`Theirs, version ${theirs.version}`, plain(theirs.text, 'Theirs')),
                    part('Yours', plain(yours, 'Yours')),
                ),
                part('From theirs to yours', diffView(theirs.text, yours, 'From theirs to yours')),
                h(
                    'footer',
                    h('span.grow'),
                    h('button', { type: 'button', on: { click: reload } }, 'Discard mine'),
                    (theirs.format === 'hex') === (this.base.format === 'hex')
                        ? h('button', { type: 'button', on: { click: keep } }, 'Edit mine on top of theirs')
                        : null,
                    h(
                        'button.danger',
                        { type: 'button', on: { click: overwrite } },
                        `Overwrite version ${theirs.version}`,
                    ),
                ),
            ),
        );
    }

    /// Merges both edits and resumes editing. Asks the user to resolve conflicts.
    #merge(theirs) {
        const [base, mine] = [this.base.text, this.text.value];
        const whole = (choose) =>
            choose({ where: 'all data', mine, theirs: theirs.text }) === 'mine' ? mine : theirs.text;
        // Line breaks in hex are not part of the data, so binary data cannot be merged by line.
        const binary = theirs.format === 'hex' && mine !== base && theirs.text !== base;
        const merged = (choose) => (binary ? whole(choose) : merge(base, mine, theirs.text, choose));
        const overlaps = [];
        merged((overlap) => overlaps.push(overlap));
        const finish = (sides) => this.#rebase(theirs, merged(() => sides.shift()));
        if (overlaps.length) this.body.replaceChildren(overlapsForm(overlaps, finish, () => this.#conflict()));
        else finish([]);
    }

    #key(event) {
        if ((event.ctrlKey || event.metaKey) && event.key === 's') {
            event.preventDefault();
            this.forward?.();
        } else if (event.key === 'Escape' && !this.#dirty()) {
            this.closed(false);
        }
    }
}

/// What an edit starts from.
function baseOf({ data, stat: { version, czxid, mtime_ms } }) {
    const format = data?.format ?? 'text';
    const value = data?.value ?? '';
    const crlf = format !== 'hex' && value.includes('\r\n');
    const text = format === 'hex' ? wrapped(value, 64) : value.replaceAll('\r\n', '\n');
    return { version, czxid, mtime_ms, format, text, crlf };
}

function changeOf(base, node) {
    if (!node) return 'This node has been deleted. Your text stays until you cancel.';
    if (!node.readable) return 'You may no longer read this node. Your text stays until you cancel.';
    if (node.stat.czxid !== base.czxid) return REPLACED;
    if (node.stat.version === base.version) return '';
    return `This node has changed: it now has version ${node.stat.version}, you are editing version ${base.version}.`;
}

/// Calls `finish` with 'mine' or 'theirs' for each overlap. The browser sees to it that each has an answer.
function overlapsForm(overlaps, finish, back) {
    const side = (number, value, title, text) =>
        h(
            'section',
            h('label.choice', h('input', { type: 'radio', name: `overlap-${number}`, value, required: true }), title),
            text === null ? h('p.quiet', 'Removed.') : h('pre.data', { tabindex: '0' }, text),
        );
    const submit = (event) => {
        event.preventDefault();
        finish([...new FormData(event.target).values()]);
    };
    return h(
        'form.conflict',
        { 'aria-label': 'Overlapping changes', on: { submit } },
        h('h3', 'Both of you have changed these parts'),
        h('p', 'Choose one side of each. All other changes of both stay.'),
        overlaps.map(({ where, mine, theirs }, i) =>
            h(
                'div',
                { role: 'radiogroup', 'aria-label': where },
                h('h4', where),
                h('div.sides', side(i, 'theirs', 'Theirs', theirs), side(i, 'mine', 'Mine', mine)),
            ),
        ),
        h(
            'footer',
            h('span.grow'),
            h('button', { type: 'button', on: { click: back } }, 'Back'),
            h('button.primary', { type: 'submit' }, 'Merge'),
        ),
    );
}
