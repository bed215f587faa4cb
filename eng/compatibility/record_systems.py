#!/usr/bin/python3 -B
"""Usage: record_systems.py SYSTEMS_EXECUTABLE ARCHIVE

Records the data of each reference system that stores any. StoredSystemsDataTests expects this data.
"""

import json
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from urllib.request import urlopen

from programs import pack, running, wait_until

PORT = 29410
OLYMPICS_SECRET = "3f7ec58a7fb3617730d1d458de624044"


class Recorder:
    def __init__(self, program: Path, folder: Path) -> None:
        self._program = str(program)
        self._folder = folder
        self._log = folder / "output.log"

    def record(self, archive: Path) -> None:
        self._write_sequencer()
        for protocol in ("primary", "multicast"):
            self._write_primary(protocol)
        self._write_files()
        self._write_chord()
        self._write_olympics("olympics")
        self._write_olympics("olympics-replicated", "--replicated")
        pack(self._folder / "data", archive)

    def _write_sequencer(self) -> None:
        config = f"HOST = '127.0.0.1'\nsequencer_port = {PORT}\nstart_port = {PORT + 1}\nprocess_count = 2\n"
        (self._folder / "config.py").write_text(config)
        with self._running("sequencer up --config config.py --data data/sequencer"):
            self._wait_for_output("accepting connections")
            self._run("sequencer client --config config.py", input="get\n" * 5)

    def _write_primary(self, protocol: str) -> None:
        config = {"MASTER_PORT": PORT, "PORT_START_RANGE": PORT + 1, "CLIENT_PORT_OFFSET": 10}
        (self._folder / "config.json").write_text(json.dumps(config))
        with self._running(f"primary up --protocol {protocol} --failure-timeout 60 --data data/{protocol}"):
            self._wait_for_output("CAN HANDLE CLIENT REQUESTS", count=3)
            for _ in range(3):
                self._run(f"primary client 127.0.0.1 {PORT + 12}")
            self._wait_for_output("to 3 on server", count=3)

    def _write_files(self) -> None:
        lines = [f"{n} 127.0.0.1 {PORT + 3 * n} {PORT + 3 * n + 1} {PORT + 3 * n + 2}\n" for n in range(3)]
        (self._folder / "servers.config").write_text("".join(lines))
        servers = [f"files server {number} servers.config --data data/files" for number in range(3)]
        # The third server starts later, so that its journal also has the records of a replay.
        for count, commands in ((2, "create a\nappend a one\ncreate b\n"), (3, "append a two\ndelete b\n")):
            with self._running(*servers[:count]):
                self._wait_for_output("New leader is", count)
                self._run(f"files client 127.0.0.1 {PORT + 2}", input=commands)
                for number in range(count):
                    history = self._folder / f"data/files/server_{number}.history"
                    wait_until("all changes are applied", lambda: commands.splitlines()[-1] in history.read_text())

    def _write_chord(self) -> None:
        nodes = [f"chord server {PORT} {PORT + number}" for number in (1, 2)]
        # The registry is killed first, so that it does not remove the nodes.
        with self._running(*nodes, f"chord registry {PORT} 5 --data data/chord"):
            self._wait_for_output("assigned node_id", count=2)

    def _write_olympics(self, name: str, option: str = "") -> None:
        ports = f"--disp_port {PORT} --fes_port {PORT + 2} --db_port {PORT + 30} --n_servers 2"
        roles = ("dispatcher", "frontend 0", "frontend 1", "database")
        with self._running(*(f"olympics {role} {ports} --data data/{name} {option}" for role in roles)):
            wait_until("the scores can be read", lambda: call_olympics("getScore/Luge"))
            for update in ("setScore/Luge/3/7", "incrementMedalTally/Gaul/Gold", "incrementMedalTally/Gaul/Gold"):
                if not call_olympics(f"{update}/{OLYMPICS_SECRET}"):
                    raise RuntimeError(f"The update {update} has failed.")

    @contextmanager
    def _running(self, *commands: str) -> Iterator[None]:
        self._log.write_text("")
        with ExitStack() as servers:
            for command in commands:
                servers.enter_context(running([self._program, *command.split()], self._folder))
            yield

    def _run(self, command: str, input: str = "") -> None:
        subprocess.check_output([self._program, *command.split()], cwd=self._folder, input=input.encode())

    def _wait_for_output(self, text: str, count: int = 1) -> None:
        wait_until(f"the servers print '{text}'", lambda: self._log.read_text().count(text) >= count)


def call_olympics(path: str) -> bool:
    with urlopen(f"http://127.0.0.1:{PORT + 2}/{path}", timeout=60) as response:
        return bool(json.load(response)["response"] == "success")


if __name__ == "__main__":
    program, archive = sys.argv[1:]
    with tempfile.TemporaryDirectory() as scratch:
        Recorder(Path(program).resolve(), Path(scratch)).record(Path(archive))
