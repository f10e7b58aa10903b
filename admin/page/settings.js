// The view of the effective configuration, the log level and the storage.

import { get, put } from './api.js';
import { note } from './dialog.js';
import { badge, breakable, errorBox, h, loading, meter, panel } from './dom.js';
import { bytes, count, duration, micros } from './format.js';
import { poll } from './poll.js';
import { Table } from './table.js';

const LEVELS = ['trace', 'debug', 'info', 'warn', 'error'];

export function open(shell, route, who) {
    const settings = h('div', loading());
    const storage = h('div', loading());
    const level = h('div', loading());
    const abort = new AbortController();
    const show = async (element, read) => {
        try {
            element.replaceChildren(await read());
        } catch (error) {
            if (!abort.signal.aborted) element.replaceChildren(errorBox(error, () => show(element, read)));
        }
    };
    shell.setAddress('/api/v1/config');
    shell.view.replaceChildren(
        h(
            'div.page',
            h('div.page-head', h('h1', 'Settings')),
            h(
                'div.settings-columns',
                panel('Configuration', null, settings),
                h('div.stack', panel('Log level', null, level), panel('Storage', null, storage)),
            ),
        ),
    );
    show(settings, async () => configTable(await get('/api/v1/config', {}, abort.signal)));
    show(level, async () => levelChoice(await get('/api/v1/log-level', {}, abort.signal), who));
    const reading = poll(5000, () =>
        show(storage, async () => storageFacts(await get('/api/v1/storage', {}, abort.signal))),
    );
    return {
        close() {
            abort.abort();
            reading.stop();
        },
    };
}

function configTable({ file, settings }) {
    const table = new Table(
        [
            { title: 'Key', by: (row) => row.key, cell: (row) => h('code.key', breakable(row.key)) },
            { title: 'Value', wide: true, cell: (row) => h('code', breakable(row.value)) },
            {
                title: 'Source',
                by: (row) => row.source,
                cell: (row) => badge(row.source, row.source === 'default' ? 'plain' : 'set'),
            },
        ],
        { key: (row) => row.key, label: 'Configuration' },
    );
    const filter = h('input', { type: 'search', placeholder: 'Filter', 'aria-label': 'Filter settings' });
    const own = h('input', { type: 'checkbox' });
    const draw = () =>
        table.update(
            settings.filter(
                (row) =>
                    `${row.key} ${row.value}`.toLowerCase().includes(filter.value.toLowerCase()) &&
                    (!own.checked || row.source !== 'default'),
            ),
        );
    filter.addEventListener('input', draw);
    own.addEventListener('change', draw);
    draw();
    return h(
        'div',
        h(
            'div.inline',
            filter,
            h('label.choice', own, 'hide defaults'),
            h('span.grow'),
            h('code.quiet', breakable(file || 'no configuration file')),
        ),
        table.element,
    );
}

function levelChoice({ level }, who) {
    if (!who.operator) return h('p', h('code', level));
    const trouble = h('div');
    const choice = h(
        'select',
        { 'aria-label': 'Log level' },
        LEVELS.map((one) => h('option', { value: one, selected: one === level }, one)),
    );
    let now = level;
    choice.addEventListener('change', async () => {
        try {
            await put('/api/v1/log-level', { level: choice.value });
            now = choice.value;
            trouble.replaceChildren();
            note(`The log level is now ${now}`);
        } catch (error) {
            choice.value = now;
            trouble.replaceChildren(errorBox(error));
        }
    });
    return h('div.stack', choice, h('p.hint', 'Applies until the server restarts.'), trouble);
}

function storageFacts({ data_dir, log_dir, log, checkpoint, syncs, disk, memory }) {
    const fact = (name, ...value) => [h('dt', name), h('dd', ...value)];
    const used = meter('Disk used', disk.size_bytes - disk.free_bytes, disk.size_bytes);
    return h(
        'dl.stat',
        fact('data directory', h('code', breakable(data_dir))),
        fact('log directory', h('code', breakable(log_dir))),
        fact('log', bytes(log.bytes), log.segments === null ? '' : `, ${count(log.segments)} files`),
        fact('last zxid in log', h('code', log.last_zxid ?? '–')),
        fact(
            'checkpoint',
            bytes(checkpoint.bytes),
            checkpoint.age_ms === null ? '' : `, ${duration(checkpoint.age_ms)} old`,
        ),
        fact('checkpoint zxid', h('code', checkpoint.zxid ?? '–')),
        fact(
            'log fsyncs',
            `${count(syncs.count)}; average ${micros(syncs.avg_us)}, maximum ${micros(syncs.max_us)}`,
        ),
        fact('disk', used, ` ${bytes(disk.free_bytes)} free of ${bytes(disk.size_bytes)}`),
        fact('memory', `${bytes(memory.resident_bytes)}, of which ${bytes(memory.approximate_data_bytes)} are data`),
    );
}
