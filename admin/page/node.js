// The panel of one node: its data, stat, ACL and children, updated while it is shown.

import { aclView, editAcl } from './acl.js';
import { get } from './api.js';
import { Children } from './children.js';
import { dataView, isGzip, unpacked } from './data_view.js';
import { note } from './dialog.js';
import { badge, copy, copyButton, empty, errorBox, flash, h, iconButton, loading, panel } from './dom.js';
import { dataDraft, Editor } from './editor.js';
import { bytes, count, duration, isAtOrBelow, nodeLink, parentOf, treeAddress } from './format.js';
import * as live from './live.js';
import { navigate } from './navigation.js';
import { showHistory } from './past.js';
import { throttled } from './poll.js';
import { copyTree, exportTree, importTree, moveTree } from './transfers.js';
import { pathLinks } from './tree.js';
import { createChild, deleteNode } from './writes.js';
import { fillStat } from './node_stat.js';

const REFRESH_MS = 300;
const DATA_MAX = 64 << 20;
// The stat of a node that the user may not read.
const UNKNOWN = {
    version: null,
    cversion: null,
    aversion: null,
    data_length: null,
    num_children: null,
    ctime_ms: null,
    mtime_ms: null,
    czxid: null,
    mzxid: null,
    pzxid: null,
};
const FORMATS = ['auto', 'text', 'json', 'hex', 'base64'];

export class NodePanel {
    #early_keys = null; // the shortcuts that work while the node loads; null: it has loaded

    /// `wrote(path)` is called after the user has changed this node or one below it.
    constructor(shell, who, wrote) {
        this.shell = shell;
        this.who = who;
        this.wrote = wrote;
        this.head = h('div.head');
        this.editing = h('div.editing'); // is never redrawn with the node, so the editor keeps its focus
        this.body = h('div.stack');
        this.element = h('div.node', { 'aria-live': 'off' }, this.head, this.editing, this.body);
        this.refresh = throttled(REFRESH_MS, () => this.#read());
    }

    open(path) {
        this.path = path;
        this.format = 'auto';
        this.data_max = undefined; // the server's default
        this.node = null;
        this.missing = false;
        this.#early_keys = ['e', '/']; // each opens a field for the text that follows
        this.children?.close();
        this.#endEdit();
        this.#drawWithoutNode(loading('Reading the node'));
        if (dataDraft(path).state) this.edit();
        live.follow('node', [path], (event) => this.#event(event));
        this.#address();
        this.#read();
    }

    close() {
        this.refresh.cancel();
        this.children?.close();
        live.follow('node', []);
        this.#endEdit();
        this.path = null;
    }

    keys = {
        e: () => !this.missing && this.who.mayWrite(this.path) && this.edit(),
        n: () => !this.missing && this.who.mayWrite(this.path) && this.create(),
        y: async () =>
            note((await copy(this.path)) ? 'Path copied' : 'The browser does not allow copying'),
        u: () => {
            navigate(nodeLink(parentOf(this.path)));
            this.#early_keys?.push('u'); // several levels up, without waiting for each
        },
    };

    /// Whether the key may run as a shortcut. While the node or its editor loads, characters are text that was typed ahead.
    admits(key) {
        if (this.editor?.loading) return false;
        if (this.#early_keys === null || this.#early_keys.includes(key)) return true;
        if (/^\S$/u.test(key)) this.#early_keys = [];
        return false;
    }

    #address() {
        this.shell.setAddress(treeAddress(this.path), this.format === 'auto' ? {} : { format: this.format });
    }

    #event({ path, type }) {
        if (path !== this.path && parentOf(path) !== this.path) return;
        if (type === 'deleted' && path === this.path) this.#gone();
        else this.refresh();
    }

    async #read() {
        const path = this.path;
        const { format: wanted, data_max } = this;
        const format = wanted === 'gzip' ? 'hex' : wanted;
        try {
            const node = await get(treeAddress(path), { format, limit: 1, data_max });
            if (path !== this.path || wanted !== this.format || data_max !== this.data_max) return; // a newer request is running
            this.#early_keys = null;
            node.stat ??= UNKNOWN;
            if (this.node && this.node.stat.czxid === node.stat.czxid) this.#update(node);
            else this.#draw(node);
            this.editor?.compareWith(node);
        } catch (error) {
            if (path !== this.path) return;
            this.#early_keys = null;
            if (error.code === 'NoNode') this.#gone();
            else this.#trouble(error);
        }
    }

    #gone() {
        const was = Boolean(this.node);
        this.node = null;
        this.missing = true;
        this.children?.close();
        this.editor?.compareWith(null);
        this.#drawWithoutNode(
            empty(
                was ? 'This node has just been deleted' : 'This node does not exist',
                this.path,
                ' ',
                h('a', { href: nodeLink(parentOf(this.path)) }, 'Go to the parent'),
                ' or ',
                h('a', { href: `#/search?${new URLSearchParams({ q: this.path })}` }, 'search for this in paths'),
            ),
            this.#historyButton(),
        );
    }

    #drawWithoutNode(content, action = null) {
        this.head.replaceChildren(h('div.title', pathLinks(this.path)), h('div.actions', action));
        this.body.replaceChildren(content);
    }

    #historyButton() {
        const { path } = this;
        const click = async () => {
            if (!(await showHistory(path))) return;
            this.wrote(path);
            this.#read();
        };
        return this.who.maySeePast(path) ? h('button', { type: 'button', on: { click } }, 'Changes') : null;
    }

    #trouble(error) {
        const box = errorBox(error, () => this.#read());
        if (this.node) this.notice.replaceChildren(box);
        else this.#drawWithoutNode(box);
    }

    #draw(node) {
        this.node = node;
        this.missing = false;
        const write = this.who.mayWrite(this.path);
        const system = isAtOrBelow(this.path, '/zookeeper');
        const own = write && node.readable && !system && this.path !== '/';
        const lasting = node.kind !== 'ephemeral';
        const transfer = (title, ask) =>
            h('button', { type: 'button', on: { click: () => this.#transfer(ask) } }, title);
        this.kind = h('span.kinds');
        this.notice = h('div');
        this.data = h('div');
        this.stat = h('dl.stat');
        this.acl = h('div');
        this.size = h('span');
        this.data_tools = h('div.segments', { role: 'group', 'aria-label': 'Format' });
        this.children?.close();
        this.children = new Children(node.path, write && !system, () => this.wrote(node.path));
        const edit =
            write && node.readable
                ? h('button', { type: 'button', title: 'e', on: { click: () => this.edit() } }, 'Edit')
                : null;
        this.data_panel = panel('Data', [this.data_tools, edit], this.data);
        this.children_panel = panel(
            'Children',
            [
                this.size,
                h('button.small', { type: 'button', on: { click: () => this.#measure() } }, 'Measure subtree'),
                h(
                    'button.small',
                    {
                        type: 'button',
                        title: 'Download this node and all nodes below as lines of JSON',
                        on: { click: () => this.#export() },
                    },
                    'Export',
                ),
            ],
            this.children.element,
        );
        this.main = h('div.node-main', this.data_panel, this.children_panel);
        this.head.replaceChildren(
            h(
                'div.title',
                pathLinks(this.path),
                copyButton('Copy the path (y)', () => this.path),
                this.kind,
            ),
            h(
                'div.actions',
                this.#historyButton(),
                write
                    ? h('button', { type: 'button', title: 'n', on: { click: () => this.create() } }, 'New child')
                    : null,
                write && !system && lasting && transfer('Import', importTree),
                own && lasting && [transfer('Copy', copyTree), transfer('Move', moveTree)],
                own
                    ? h('button.danger-quiet', { type: 'button', on: { click: () => this.remove() } }, 'Delete')
                    : null,
            ),
        );
        this.body.replaceChildren(
            this.notice,
            h(
                'div.node-columns',
                this.main,
                h(
                    'div.node-side',
                    panel('Stat', null, this.stat),
                    panel(
                        'Access',
                        this.who.maySetAcl(this.path) && node.readable
                            ? iconButton('edit', 'Edit the access control list', () => this.#editAcl())
                            : null,
                        this.acl,
                    ),
                ),
            ),
        );
        this.#fill(null);
    }

    #update(node) {
        const before = this.node;
        this.node = node;
        this.children.refresh();
        this.notice.replaceChildren();
        this.#fill(before);
        if (before.stat.mzxid !== node.stat.mzxid) flash(this.data_panel.firstChild);
    }

    #fill(before) {
        const { node } = this;
        this.kind.replaceChildren(
            badge(node.kind, `kind-${node.kind}`),
            node.ttl_ms ? badge(`ttl ${duration(node.ttl_ms)}`) : '',
        );
        const same_data = before?.stat.mzxid === node.stat.mzxid && this.filled === `${this.format} ${this.data_max}`;
        if (!same_data) this.#fillData();
        this.#orderPanels();
        fillStat(this.stat, node, Boolean(before));
        this.acl.replaceChildren(
            node.readable || node.acl?.length ? aclView(node.acl) : h('p.quiet', 'You may not read it.'),
        );
    }

    /// A node without data is there for its children. The data panel moves, so that the list keeps its focus.
    #orderPanels() {
        const { data_length, num_children } = this.node.stat;
        if (data_length === 0 && num_children > 0) {
            if (this.main.lastChild !== this.data_panel) this.main.append(this.data_panel);
        } else if (this.main.firstChild !== this.data_panel) {
            this.main.prepend(this.data_panel);
        }
    }

    #fillData() {
        const { data } = this.node;
        this.filled = `${this.format} ${this.data_max}`;
        const formats = isGzip(data) || this.format === 'gzip' ? [...FORMATS, 'gzip'] : FORMATS;
        this.data_tools.replaceChildren(
            ...formats.map((format) =>
                h(
                    'button',
                    {
                        type: 'button',
                        'aria-pressed': String(format === this.format),
                        on: { click: () => this.#show(format) },
                    },
                    format === 'auto' && data ? `auto: ${data.format}` : format,
                ),
            ),
        );
        if (!this.node.readable) {
            this.data.replaceChildren(h('p.quiet', 'You may not read this node.'));
            return;
        }
        const click = () => {
            this.data_max = DATA_MAX;
            this.#read();
        };
        const all = h('button.link', { type: 'button', on: { click } }, 'Show all');
        this.data.replaceChildren(
            dataView(data),
            data?.truncated ? h('p.hint', `Only the first part is shown; the data has ${bytes(data.size)}. `, all) : '',
        );
        if (this.format === 'gzip') {
            const still = () => this.node?.data === data && this.format === 'gzip';
            unpacked(data.value).then(
                (text) => still() && this.data.replaceChildren(h('pre.data.wrap', text)),
                () => still() && this.data.prepend(h('p.bad', 'The data is not valid gzip, or is truncated.')),
            );
        }
    }

    #show(format) {
        this.format = format;
        this.#address();
        this.#read();
    }

    async #measure() {
        this.size.replaceChildren(h('span.quiet', 'Counting nodes'));
        try {
            const below = await get(treeAddress(this.path), { size: true });
            this.size.replaceChildren(
                below.complete ? '' : 'at least ',
                `${count(below.nodes)} nodes, ${bytes(below.bytes)}, ${count(below.ephemerals)} ephemeral`,
            );
        } catch (error) {
            this.size.replaceChildren(h('span.bad', error.message));
        }
    }

    async #export() {
        this.size.replaceChildren(h('span.quiet', 'Downloading'));
        try {
            await exportTree(this.path);
            this.size.replaceChildren();
        } catch (error) {
            this.size.replaceChildren(h('span.bad', error.message));
        }
    }

    async edit() {
        if (this.editor) return;
        const editor = new Editor(this.path, (saved) => {
            if (saved) note(`Saved ${editor.path}`);
            if (this.editor !== editor) return;
            this.#endEdit();
            if (saved) this.wrote(this.path);
            this.#read();
        });
        this.editor = editor;
        this.editing.replaceChildren(panel('Data', null, editor.element));
        try {
            await editor.open();
            if (this.editor === editor) this.refresh(); // the node may have changed while the editor read it
        } catch (error) {
            if (this.editor !== editor) return;
            this.#endEdit();
            this.#trouble(error);
        }
    }

    #endEdit() {
        this.editor = null;
        this.editing.replaceChildren();
    }

    async create() {
        const path = await createChild(this.path);
        if (!path) return;
        note(`Created ${path}`);
        this.wrote(path);
        navigate(nodeLink(path));
    }

    async #transfer(ask) {
        const source = this.path;
        const target = await ask(source, this.node.stat);
        if (!target) return;
        this.wrote(source);
        this.wrote(target);
        navigate(nodeLink(target));
    }

    async remove() {
        const { node } = this;
        if (!(await deleteNode(node, () => this.wrote(node.path)))) return;
        this.wrote(node.path);
        navigate(nodeLink(parentOf(node.path)));
    }

    async #editAcl() {
        if (!(await editAcl(this.path, this.node))) return;
        note(`Saved the ACL of ${this.path}`);
        this.#read();
    }
}
