// The page against a live ensemble. tests/e2e/test_page.py starts that and tells where it is in ZABD_PAGE_STAGE.

import { defineConfig } from '@playwright/test';

const DEADLINE_MS = 60000; // of every wait. It only turns a hang into a failure

export default defineConfig({
    testDir: 'specs',
    outputDir: '../../build/page-results',
    workers: 1, // one ensemble, and the specs change it
    maxFailures: 3, // each may take a deadline
    timeout: 3 * DEADLINE_MS,
    expect: { timeout: DEADLINE_MS },
    reporter: 'list',
    use: {
        viewport: { width: 1440, height: 860 },
        actionTimeout: DEADLINE_MS,
        screenshot: 'only-on-failure',
        launchOptions: {
            executablePath: process.env.ZABD_CHROMIUM ?? '/usr/bin/chromium',
            args: ['--no-sandbox', '--no-proxy-server', '--host-resolver-rules=MAP proxy.test 127.0.0.1'],
        },
    },
});
