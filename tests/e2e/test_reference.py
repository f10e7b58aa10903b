"""Generates docs/reference from the programs and the alert rules, and compares the pages with it. With ZABD_REWRITE=1
it updates them instead. The page of keys comes from tests/unit/config/configuration_page_test.cpp."""

import os
import re

import harness
from admin_ensemble import AdminEnsemble
from secured import secure_settings
from sources import ROOT
from test_zabctl import binary


def table(head, rows):
    return "".join(f"| {' | '.join(row)} |\n" for row in [head, ["---"] * len(head), *rows])


def assert_current(name, text):
    page = ROOT / "docs/reference" / name
    if os.environ.get("ZABD_REWRITE"):
        page.write_text(text)
    assert page.read_text() == text, "run this test with ZABD_REWRITE=1"


def test_commands():
    text = "# Commands of zabctl\n\n`zabctl help COMMAND` explains the options. This page is generated from it.\n"
    for family in harness.run(binary(), "help", "--markdown").split("\n### ")[1:]:
        rows = re.findall(r"^#### (.*)\n\n(.*)$", family, re.MULTILINE)
        text += f"\n## {family.splitlines()[0]}\n\n" + table(["command", "purpose"], rows)
    assert_current("commands.md", text)


def test_exit_codes():
    server = re.findall(r"^ *(\d)  +(.*)$", harness.run(os.environ["ZABD_BINARY"], "--help"), re.MULTILINE)
    client = re.findall(r"^\| (\d+) \| (.*) \|$", harness.run(binary(), "help", "--markdown"), re.MULTILINE)
    assert_current("exit-codes.md", "# Exit codes\n\nThis page is generated from the programs' help.\n" + "".join(
        f"\n## {name}\n\n" + table(["code", "meaning"], rows) for name, rows in [("zabd", server), ("zabctl", client)]))


def test_alerts():
    rows = []
    for rule in (ROOT / "docs/monitoring/alerts.yml").read_text().split("- alert: ")[1:]:
        summary = re.search(r'summary: "?(.*?)"?\n', rule)[1].replace("{{ $labels.instance }}", "SERVER")
        summary = re.sub(r"\{\{ \$(?:labels\.)?(\w+).*?\}\}", lambda name: name[1].upper(), summary)
        remedy = re.search(r"runbook_url: docs/(\S+)", rule)[1]
        rows.append([f"[{rule.split()[0]}](../{remedy})", re.search(r"severity: (\w+)", rule)[1], summary])
    assert_current("alerts.md", "# Alerts\n\nEach name links to its remedy. This page is generated from "
                   "[`alerts.yml`](../monitoring/alerts.yml).\n\n" + table(["alert", "severity", "summary"], rows))


def test_metrics(only_zabd, certificates, tmp_path):
    (tmp_path / "archive").mkdir()
    with_crl = tmp_path / "trusted.pem"
    with_crl.write_bytes(certificates.authority.certificate.read_bytes() + certificates.authority.revocation_list())
    config = {**secure_settings(certificates, secureClientPort="0"), "ssl.trustStore.location": with_crl,
              "audit.enable": "true", "zabd.archive.directory": tmp_path / "archive"}
    with AdminEnsemble(tmp_path / "ensemble", config=config) as ensemble:
        scrapes = "".join(ensemble.admin(number).http("GET", "/metrics").text for number in ensemble.members)
    described = re.findall(r"# HELP (\S+) (.*)\n# TYPE \S+ (.*)", scrapes)
    rows = {(f"`{name}`", kind, text) for name, text, kind in described}
    assert_current("metrics.md", "# Metrics\n\n[Monitoring](../monitoring.md#prometheus-metrics) explains how to "
                   "read them. This page is generated from `/metrics` of a leader and its followers.\n\n"
                   + table(["metric", "type", "meaning"], sorted(rows)))
