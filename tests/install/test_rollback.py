"""A production ensemble of the previous release is upgraded, rolled back by the manual, and upgraded again."""

import pytest

import by_hand
import production
import releases
from debian_tree import package
from manual import block
from production import as_app, check_service, lasting_session


@pytest.mark.long
@pytest.mark.production
def test_an_upgrade_is_rolled_back_with_its_data_and_sessions(tmp_path):
    old = releases.package_of(releases.PREVIOUS)
    with production.site(tmp_path, old, package("zabd")) as site:
        def upgrade():
            for member in site.members:
                assert "zabd: " not in member.machine.install(package("zabd"))
            site.await_all()

        by_hand.set_up(site)
        with lasting_session(site):
            upgrade()
            site[1].type(f"{as_app(site[1])} create /app/kept precious")
            site.each(block("production.md#5-test-the-backups-and-a-failover"))
            for member in site.members:
                member.type("mkdir earlier; mv zabd_*.deb earlier")
                member.type(block("upgrading.md#rollback-or-downgrade"))
                assert releases.PREVIOUS in member.type(f"/proc/{member.service('MainPID')}/exe --version")
                check_service(site)
                assert "SIGKILL" not in member.log()
            upgrade()
        check_service(site)
        site.each(block("production.md#5-test-the-backups-and-a-failover"))
