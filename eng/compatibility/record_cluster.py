#!/usr/bin/python3 -B
"""Usage: record_cluster.py ORDO_EXECUTABLE raft|etcd|restored|upgraded ARCHIVE

Records a data directory and a backup, and what the same build answers once it has loaded them.
"""

import json
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from urllib.request import urlopen

import restored_sample
import upgraded_sample
from answers import record_answers
from cluster_sample import ClusterSample
from member import ETCD_URL, Member, Request
from programs import pack, running, wait_until

# Cluster time never runs backward. In data from the future, keys, sessions and reservations therefore do not expire,
# and the tests get the same answers on every day before that year.
YEAR_OF_DATA = 2090
YEARS_OF_ANSWERS = (2026, 2089)


class Recorder:
    def __init__(self, ordo: Path, kind: str, scratch: Path) -> None:
        self._ordo = ordo
        self._kind = kind
        self._backend = "etcd" if kind == "etcd" else "raft"
        self._scratch = scratch
        self._stored = self._create_folder()
        self._probes: list[Request] = []
        self._audit_record_count = 0

    def record(self, archive: Path) -> None:
        self._write_data()
        for source in ("member-1", "ordo.backup"):
            first, second = [self._load_and_ask(source, year) for year in YEARS_OF_ANSWERS]
            if unstable := [pair for pair in zip(first, second, strict=True) if pair[0] != pair[1]]:
                raise RuntimeError(f"These answers differ between two runs. Omit the field in answers.py: {unstable}")
            (self._stored / f"{source}.json").write_text(json.dumps(first, indent=1))
        pack(self._stored, archive)

    def _write_data(self) -> None:
        member = self._create_member(YEAR_OF_DATA)
        if self._kind == "restored":
            original, restored = [self._create_member(YEAR_OF_DATA) for _ in range(2)]
            restored_sample.restore_twice(original, restored, member)
        elif self._kind == "upgraded":
            upgraded_sample.copy_old_data(member)

        with self._running_backend(), member.serving() as process:
            # A backup causes a snapshot, so the first data is in that snapshot, and the second only in the log.
            self._write_sample(member, "snapshot")
            member.run("backup", "first.backup")
            manifest = member.folder / "member-1/snapshot/manifest"
            snapshot = manifest.read_bytes()
            self._write_sample(member, "log")
            self._audit_record_count = len(Request("GET", "audit?limit=1000").send()["records"])

            process.send_signal(signal.SIGSTOP)
            if manifest.read_bytes() != snapshot:
                raise RuntimeError("A periodic snapshot has replaced the log. Try again on an idle machine.")
            shutil.copytree(member.folder / "member-1", self._stored / "member-1")
            if self._backend == "etcd":
                run_etcdctl("save", self._stored / "etcd.db", "--endpoints", ETCD_URL)
            process.send_signal(signal.SIGCONT)
            member.run("backup", self._stored / "ordo.backup")

    def _write_sample(self, member: Member, prefix: str) -> None:
        if self._kind == "restored":
            self._probes += restored_sample.write(prefix)
        elif self._kind == "upgraded":
            self._probes += upgraded_sample.write(prefix)
        else:
            self._probes += ClusterSample(member, prefix).write()

    def _load_and_ask(self, source: str, year: int) -> list[dict[str, Any]]:
        member = self._create_member(year)
        is_backup = source == "ordo.backup"
        with self._running_backend(snapshot=None if is_backup else self._stored / "etcd.db"):
            if is_backup:
                member.restore(self._stored / source)
            else:
                shutil.copytree(self._stored / source, member.folder / source)
            with member.serving():
                return record_answers(self._probes, self._audit_record_count, is_backup)

    @contextmanager
    def _running_backend(self, snapshot: Path | None = None) -> Iterator[None]:
        if self._backend != "etcd":
            yield
            return
        folder = self._create_folder()
        if snapshot:
            run_etcdctl("restore", snapshot, "--data-dir", folder / "default.etcd")
        client_urls = ["--listen-client-urls", ETCD_URL, "--advertise-client-urls", ETCD_URL]
        with running(["etcd", "--listen-peer-urls", "http://127.0.0.1:29414", *client_urls], folder):
            wait_until("etcd is ready", lambda: urlopen(f"{ETCD_URL}/health").read())
            yield

    def _create_member(self, year: int) -> Member:
        return Member(self._ordo, self._create_folder(), self._backend, year)

    def _create_folder(self) -> Path:
        return Path(tempfile.mkdtemp(dir=self._scratch))


def run_etcdctl(*arguments: str | Path) -> None:
    subprocess.run(["etcdctl", "snapshot", *arguments], check=True, capture_output=True)


if __name__ == "__main__":
    ordo, kind, archive = sys.argv[1:]
    with tempfile.TemporaryDirectory() as scratch:
        Recorder(Path(ordo).resolve(), kind, Path(scratch)).record(Path(archive))
