"""Runs a command under the wrapper that the arguments name, types on its terminal, and prints what appears there."""

import os
import pty
import sys
import time
from pathlib import Path

# The command waits briefly for a second SIGINT. A slow machine can hide a duplicate, but cannot invent one.
COMMAND = """
import os, signal
signal.signal(signal.SIGHUP, signal.SIG_IGN)
signal.signal(signal.SIGINT, signal.SIG_DFL)
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGINT])
print(input("name? "), os.tcgetpgrp(0) == os.getpgrp(), "ready")
signal.sigwait([signal.SIGINT])
os.write(9, f"second SIGINT: {signal.sigtimedwait([signal.SIGINT], 0.5)}".encode())
signal.pthread_sigmask(signal.SIG_UNBLOCK, [signal.SIGINT])
signal.raise_signal(signal.SIGINT)
"""


def read_until(terminal, ending):
    text = b""
    while not text.endswith(ending):
        text += os.read(terminal, 1)
    return text


def is_idle(process):
    try:
        return all(") S " in stat.read_text() for stat in Path(f"/proc/{process}/task").glob("*/stat"))
    except OSError:
        return False  # A thread has just exited.


report, report_writer = os.pipe()
os.dup2(report_writer, 9)
wrapper, terminal = pty.fork()
if wrapper == 0:
    os.environ["TERM"] = "xterm"
    os.execvp(sys.argv[1], [*sys.argv[1:], sys.executable, "-c", COMMAND])

print(read_until(terminal, b"name? "))
os.write(terminal, b"typed\n")
print(read_until(terminal, b"ready\r\n"))

# The command can be ready before the wrapper is. The wrapper is idle once all its threads sleep.
while not is_idle(wrapper):
    time.sleep(0.01)

os.write(terminal, b"\x03")
print(os.read(report, 1000))
print("wait status:", os.waitpid(wrapper, 0)[1])
