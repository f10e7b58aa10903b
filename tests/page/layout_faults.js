/// Runs in the page, and describes what is wrong in the open dialog or else the whole page: each control that a click
/// would miss, and each number that is cut, broken over two lines, or seen only by scrolling sideways.
export function layoutFaults() {
    const VERBATIM = 'pre, .diff, .address .json'; // a node's data scrolls, and the API's address ends in an ellipsis
    const scope = document.querySelector('dialog[open]') ?? document.body;
    const elements = [...scope.querySelectorAll('*')].filter((one) => one.checkVisibility());

    function shownWhole(box, element) {
        if (!element) return box.left >= 0 && box.right <= innerWidth;
        const { overflowX, overflowY } = getComputedStyle(element);
        const frame = element.getBoundingClientRect();
        const bounds = overflowX !== 'visible' || element.matches('section, td');
        if (bounds && (box.left < frame.left - 1 || box.right > frame.right + 1)) return false;
        if (overflowY === 'hidden' && (box.top < frame.top - 1 || box.bottom > frame.bottom + 1)) return false;
        return shownWhole(box, element.parentElement);
    }

    function cutNumbers(text) {
        const range = new Range();
        const cut = (number) => {
            range.setStart(text, number.index);
            range.setEnd(text, number.index + number[0].length);
            const boxes = [...range.getClientRects()];
            const digits = /^\d+$/.test(number[0]); // a long hash has to break somewhere
            return boxes.some((box) => (digits && box.top !== boxes[0].top) || !shownWhole(box, text.parentElement));
        };
        return [...text.data.matchAll(/[a-z]*\d[a-z\d]*/gi)].filter(cut).map(([number]) => `cut: ${number} in "${text.data}"`);
    }

    function clickable(control) {
        const hit = ({ x, y, width, height }) => control.contains(document.elementFromPoint(x + width / 2, y + height / 2));
        const reached = () => [...control.getClientRects()].some(hit);
        if (!reached()) control.scrollIntoView({ block: 'center', inline: 'nearest' });
        return reached();
    }

    const numbers = elements
        .filter((one) => !one.closest(VERBATIM))
        .flatMap((one) => [...one.childNodes].filter((child) => child instanceof Text))
        .flatMap(cutNumbers);
    const scrolled = [scope, ...elements].map((one) => [one, one.scrollLeft, one.scrollTop]);
    const controls = elements
        .filter((one) => one.matches('a, button, input, select, textarea, summary, [role=treeitem]') && !clickable(one))
        .map((one) => `covered: ${one.localName} "${one.ariaLabel ?? one.textContent}"`);
    for (const [one, left, top] of scrolled) one.scrollTo(left, top);
    const wide = [scope, ...scope.querySelectorAll('main')].filter((one) => one.scrollWidth > one.clientWidth);
    return [...new Set([...numbers, ...controls, ...wide.map((one) => `too wide: ${one.localName}`)])];
}
