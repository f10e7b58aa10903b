// Not a module, so that it runs before the first paint: otherwise a dark page would flash white.
(() => {
    const chosen = localStorage.getItem('zabd.theme');
    if (chosen === 'dark' || chosen === 'light') document.documentElement.dataset.theme = chosen;
})();
