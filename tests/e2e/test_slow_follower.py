"""A follower answers before its own disk has a write. What it stores or passes on must wait for that disk."""

from concurrent.futures import ThreadPoolExecutor

import pytest

from admin_ensemble import AdminEnsemble
from backups import create, metric, restored_tree, zabctl
from bad_disks import BadDiskEnsemble
from waiting import SECONDS, eventually, throughout

pytestmark = pytest.mark.usefixtures("only_zabd")


class Members(BadDiskEnsemble, AdminEnsemble):
    pass


def test_a_follower_with_a_hung_disk_answers_and_its_backup_waits_for_the_write(tmp_path):
    with Members(tmp_path / "members", config={"tickTime": 1000, "syncLimit": SECONDS}) as ensemble:
        slow = ensemble.followers()[0]
        with ThreadPoolExecutor() as pool:
            ensemble.spoil_disk(slow, "hung")
            try:
                create(ensemble[slow], "/early")
                eventually(lambda: metric(ensemble.admin(slow), "zabd_lag_seconds") > 0.2)
                backup = pool.submit(zabctl, ensemble.admin(slow), "backup", tmp_path / "backups")
                throughout(0.5, lambda: not backup.done())
            finally:
                ensemble.mend_disks()
            backup.result()
        eventually(lambda: metric(ensemble.admin(slow), "zabd_lag_seconds") == 0)
    assert "/early" in restored_tree(tmp_path / "backups", tmp_path / "restored")
