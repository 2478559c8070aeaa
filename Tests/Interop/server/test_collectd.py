"""Debian's collectd, which reads only the first 4 KiB of `mntr`."""
import subprocess

import pytest

from harness import places
from harness.waiting import eventually

pytestmark = pytest.mark.ours


def test_collectd_gets_all_its_values_from_a_leader(ensemble, tmp_path):
    leader = eventually(ensemble.leader, 30, "a leader")
    (tmp_path / "collectd.conf").write_text(f"""
        Hostname "test"
        Interval 1
        BaseDir "{tmp_path}"
        PluginDir "{places.DAEMONS}/usr/lib/collectd"
        TypesDB "{places.DAEMONS}/usr/share/collectd/types.db"
        LoadPlugin csv
        LoadPlugin zookeeper
        <Plugin zookeeper>
            Host "{leader.host}"
            Port "{leader.client_port}"
        </Plugin>
        """)

    def has_all():
        names = {file.name[:-len("-2027-01-01")] for file in tmp_path.glob("test/zookeeper/*")}
        assert len(names) >= 19 and {"count-synced_followers", "file_handles-open"} <= names, names
        return True

    with subprocess.Popen([places.DAEMONS / "usr/sbin/collectd", "-f", "-C", tmp_path / "collectd.conf"]) as collectd:
        try:
            eventually(has_all, 30, "all values")
        finally:
            collectd.terminate()
