// Helpers to build elements. Text, in particular from znodes, only becomes text nodes and attribute values, never
// markup. Control characters and direction marks in it are made visible, except in the values of fields.

import { spaced, visible } from './format.js';
import { icon } from './svg.js';

const FLASH_MS = 1600; // as in pieces.css
const flashes = new WeakMap(); // element -> timer

/// h('button.quiet', {title: 'x', on: {click}}, 'Save', icon('check')). Null and false children are ignored.
export function h(tag, properties, ...children) {
    const [name, ...classes] = tag.split('.');
    const element = document.createElement(name || 'div');
    if (classes.length) element.className = classes.join(' ');
    if (properties instanceof Node || typeof properties !== 'object' || Array.isArray(properties)) {
        children.unshift(properties);
        properties = null;
    }
    for (const [key, value] of Object.entries(properties ?? {})) set(element, key, value);
    for (const node of nodesOf(children)) element.append(node);
    return element;
}

const nodesOf = (children) =>
    children
        .flat(Infinity)
        .filter((child) => child !== null && child !== undefined && child !== false && child !== '')
        .map((child) => (child instanceof Node ? child : new Text(visible(String(child)))));

/// Like replaceChildren(), for a refresh: what looks the same stays, and so do the focus, a click under way and a
/// selection. A control that stays keeps its listeners, so these must not depend on anything that it does not show.
export function patch(parent, ...children) {
    const old = [...parent.childNodes];
    const fresh = nodesOf(children);
    fresh.forEach((node, i) => {
        if (!old[i]) parent.append(node);
        else if (!update(old[i], node)) old[i].replaceWith(node);
    });
    old.slice(fresh.length).forEach((node) => fresh.includes(node) || node.remove());
}

/// Makes `old` look like `node`. False if it has to be replaced.
function update(old, node) {
    if (old.isEqualNode(node)) return true;
    if (old instanceof Text || !old.cloneNode().isEqualNode(node.cloneNode())) return false;
    if (old.matches('a, button, input, select, textarea')) return false;
    patch(old, [...node.childNodes]);
    return true;
}

/// Makes `elements` the children, in this order. One that has the focus or is being clicked is not moved.
export function arrange(parent, elements) {
    const wanted = new Set(elements);
    for (const child of [...parent.childNodes]) if (!wanted.has(child)) child.remove();
    const held = elements.find((one) => one.parentNode === parent && one.matches(':focus-within, :active'));
    let next = null;
    for (const element of elements.toReversed()) {
        const in_place = element.parentNode === parent && element.nextSibling === next;
        if (!in_place && element !== held) parent.insertBefore(element, next);
        next = element;
    }
}

function set(element, key, value) {
    if (value === null || value === undefined || value === false) return;
    if (key === 'on') {
        for (const [event, listener] of Object.entries(value)) element.addEventListener(event, listener);
    } else if (key === 'data') {
        Object.assign(element.dataset, value);
    } else if (key === 'class') {
        element.classList.add(...value.split(' ').filter(Boolean));
    } else if (key === 'value' || key === 'checked' || key === 'disabled' || key === 'hidden' || key === 'selected') {
        element[key] = value;
    } else if (key === 'title' || key === 'aria-label') {
        element.setAttribute(key, visible(String(value)));
    } else {
        element.setAttribute(key, value === true ? '' : value);
    }
}

/// A path or a key that may wrap after its punctuation, so that no word or number of it is broken.
export const breakable = (text) =>
    spaced(text).split(/(?<=[/.,:_-])(?!(?<=\d\.)\d)/).map((part, i) => [i > 0 && h('wbr'), part]);

/// A button with an icon. `label` is its tooltip, and its name for screen readers.
export function iconButton(name, label, click, more = {}) {
    return h(
        'button.icon-button',
        { type: 'button', title: label, 'aria-label': label, on: { click }, ...more },
        icon(name),
    );
}

/// A button that copies text and shows at the button whether that worked.
export function copyButton(label, text, face = null) {
    const button = h(
        'button',
        { type: 'button', title: label, 'aria-label': label, class: face ? 'link' : 'icon-button' },
        face ?? icon('copy'),
    );
    button.addEventListener('click', async () => {
        const done = await copy(typeof text === 'function' ? text() : text);
        button.classList.toggle('copied', done);
        button.classList.toggle('not-copied', !done);
        setTimeout(() => button.classList.remove('copied', 'not-copied'), 1200);
    });
    return button;
}

/// The clipboard API exists only in secure contexts, but an admin port is often plain HTTP on another host.
export async function copy(text) {
    try {
        await navigator.clipboard.writeText(text);
        return true;
    } catch {
        const area = h('textarea.off-screen', { value: text, 'aria-hidden': 'true' });
        document.body.append(area);
        area.select();
        const done = document.execCommand('copy');
        area.remove();
        return done;
    }
}

/// Highlights an element that has just changed; the style sheet fades it out.
export function flash(element) {
    element.classList.remove('flash');
    void element.offsetWidth; // restarts the animation
    element.classList.add('flash');
    // With the class, an element that is moved would light up again.
    clearTimeout(flashes.get(element));
    flashes.set(element, setTimeout(() => element.classList.remove('flash'), FLASH_MS));
}

export function empty(title, ...hint) {
    return h('div.empty', h('p.empty-title', title), hint.length ? h('p', ...hint) : null);
}

export function loading(what = 'Loading') {
    return h('div.loading', { role: 'status' }, h('span.spinner'), what);
}

/// Shows an error with the server's message, and a button to retry.
export function errorBox(error, retry = null) {
    return h(
        'div.error-box',
        { role: 'alert' },
        h('strong', error.code ?? 'Error'),
        ' ',
        h('span', error.message),
        retry ? h('button.small', { type: 'button', on: { click: retry } }, 'Try again') : null,
    );
}

export function badge(text, kind = '') {
    return h('span.badge', { class: kind }, text);
}

/// A bar that changes its colour when `used` comes near `limit`.
export function meter(label, used, limit) {
    return h('meter', { low: 0.8, high: 0.95, optimum: 0, value: limit ? used / limit : 0, 'aria-label': label });
}

export function panel(title, tools, ...body) {
    return h(
        'section.panel',
        { 'aria-label': title },
        h('header', h('h2', title), h('div.tools', tools)),
        h('div.body', ...body),
    );
}

/// For a container that is about to be built again with the same fields. The returned function gives the focus and the
/// caret to the field that replaces the focused one.
export function rememberFocus(container) {
    const fields = () => [...container.querySelectorAll('input, select')];
    const at = fields().indexOf(document.activeElement);
    const { selectionStart, selectionEnd } = document.activeElement;
    return () => {
        const field = fields()[at];
        field?.focus();
        if (Number.isInteger(field?.selectionStart)) field.setSelectionRange(selectionStart, selectionEnd);
    };
}
