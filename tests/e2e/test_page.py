"""The web page in a browser, against a live ensemble of three: the specs of tests/page, run by Playwright on Chromium.

Needs Debian's nodejs, npm and chromium. Playwright itself comes from npm at its locked version, once, into
tests/page/node_modules. Screenshots are left in build/page-screenshots.
"""

import os
import pathlib
import shutil
import subprocess
import sys

import pytest

PAGE = pathlib.Path(__file__).resolve().parents[1] / "page"
sys.path.insert(0, str(PAGE))

from stage import Stage  # noqa: E402

pytestmark = pytest.mark.full

INSTALL_SECONDS = 300
RUN_SECONDS = 800


@pytest.mark.timed
def test_the_page_in_a_browser(only_zabd, tmp_path, request):
    specs = [f"/{name}.spec.js" for name in request.config.getoption("--specs").split()]
    install_playwright()
    with Stage(tmp_path / "stage") as stage:
        environment = {**os.environ, "ZABD_PAGE_STAGE": stage.url, "CI": "1"}
        # Its output goes straight to pytest, which shows it also after a timeout.
        run = subprocess.run(["npx", "--no-install", "playwright", "test", *specs], cwd=PAGE, env=environment,
                             stdin=subprocess.DEVNULL, timeout=RUN_SECONDS)
        assert run.returncode == 0


def install_playwright():
    for program in ("node", "npm", os.environ.get("ZABD_CHROMIUM", "/usr/bin/chromium")):
        assert shutil.which(program), f"{program} is missing: apt-get install nodejs npm chromium"
    if not (PAGE / "node_modules/@playwright").exists():
        subprocess.run(["npm", "ci", "--no-audit", "--no-fund"], cwd=PAGE, check=True, timeout=INSTALL_SECONDS,
                       env={**os.environ, "PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD": "1"})
