// Navigation within the page. The fragment of the URL names the view, and main.js opens it on `hashchange`.

/// Opens `link`, such as "#/tree/a", before it returns. Assigning location.hash would only queue `hashchange`: a busy
/// browser handles the next keys first, in the old view, and the late event then undoes them.
export function navigate(link) {
    if (new URL(link, location.href).href === location.href) return;
    history.pushState(null, '', link);
    dispatchEvent(new HashChangeEvent('hashchange'));
}
