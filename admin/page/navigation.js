// Navigation within the page. The fragment of the URL names the view, and main.js opens it on `hashchange`.

/// Opens `link`, such as "#/tree/a", before it returns. Assigning location.hash would only queue `hashchange`: a busy
/// browser handles the next keys first, in the old view, and the late event then undoes them.
export function navigate(link) {
    if (new URL(link, location.href).href === location.href) return;
    history.pushState(null, '', link);
    dispatchEvent(new HashChangeEvent('hashchange'));
}

/// Keeps a field's text in the browser's history, so that it is there again after going back.
export function keepInHistory(name, field) {
    field.value = history.state?.[name] ?? field.value;
    field.addEventListener('input', () => history.replaceState({ ...history.state, [name]: field.value }, ''));
}
