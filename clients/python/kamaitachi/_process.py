"""Runs the program as a private node that cannot outlive Python.

The node ends when its standard input does. Only this process holds the other end of that pipe, so the system closes the pipe even
after a kill. The node has its own process group, since a terminal or a notebook interrupts the whole group.
"""

from __future__ import annotations

import contextlib
import http.client
import importlib
import os
import shutil
import subprocess
import sys
import tempfile
import time
import weakref
from pathlib import Path
from typing import Any, Dict, List, Mapping

from ._text import printable
from .errors import StartError

_DEFAULTS = {
    "server.bind": "127.0.0.1",
    "server.port": "0",
    "server.native_port": "0",
    "cache.snapshot_path": "",  # it would lie outside the directory
    "ratelimit.default": "0",
    "log.level": "error",
    "log.format": "text",
}

_HANDOVER_TIMEOUT = 3  # seconds
_STOP_TIMEOUT = 30  # seconds; acknowledged writes survive a kill

if sys.platform == "win32":
    _OWN_GROUP: Dict[str, Any] = {"creationflags": subprocess.CREATE_NEW_PROCESS_GROUP | subprocess.CREATE_NO_WINDOW}
else:
    _OWN_GROUP: Dict[str, Any] = {"start_new_session": True}


def find_program() -> str:
    """Returns the path of the program."""
    try:
        return str(importlib.import_module("kamaitachi_server").PROGRAM)
    except ModuleNotFoundError:
        path = shutil.which("kamaitachi")
    if path is None:
        raise StartError(
            "the program kamaitachi is not installed: pip install the wheel kamaitachi_server for your platform, which each release "
            "has and `make wheels` builds, or put the program on the PATH"
        )
    return path


class NodeProcess:
    """A running node. It stops when it is no longer referenced."""

    def __init__(self, directory: str, sample: bool, settings: Mapping[str, str]) -> None:
        self.settings = settings
        self.clients: weakref.WeakSet[object] = weakref.WeakSet()
        self._program = find_program()
        # The variables of another cluster would redirect this node's data, or open its ports.
        self._env = {name: value for name, value in os.environ.items() if not name.upper().startswith("KAMAITACHI_")}
        self._resources = contextlib.ExitStack()
        self.stop = weakref.finalize(self, self._resources.close)
        try:
            self._folder = Path(tempfile.mkdtemp(prefix="kamaitachi-local-"))
            self._resources.callback(shutil.rmtree, self._folder, ignore_errors=True)
            self.token = self._add_user()
            # The separator protects a space at the end of the name.
            self._start_when_free((["-db", directory + os.sep] if directory else []) + (["-sample"] if sample else []))
        except BaseException as error:
            self.stop()
            if isinstance(error, OSError):
                raise StartError(f"cannot run {self._program}: {error}") from error
            raise

    @property
    def running(self) -> bool:
        """Whether the node has not ended."""
        return self.stop.alive and self._process.poll() is None

    def run(self, arguments: List[str]) -> subprocess.CompletedProcess[str]:
        """Runs a command of the program as a client of the node. The token stays out of the list of processes."""
        env = {**self._env, "KAMAITACHI_ADDR": self.addresses["native"], "KAMAITACHI_TOKEN": self.token}
        command = [self._program, *arguments]
        return subprocess.run(
            command, stdin=subprocess.DEVNULL, capture_output=True, env=env, encoding="utf-8", errors="replace", **_OWN_GROUP
        )

    def _add_user(self) -> str:
        """Writes the users file, and returns the token of its only user."""
        command = [self._program, "user", "add", "-role", "read,write,admin,monitor", "-token", str(self._folder / "users"), "local"]
        done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, env=self._env, errors="replace", **_OWN_GROUP)
        if done.returncode:
            raise StartError(f"{self._program} cannot create a token: {printable(done.stderr.strip())}")
        return str(done.stdout.strip())

    def _start_when_free(self, flags: List[str]) -> None:
        """Starts the node. After a restart of Python, the previous node may still be closing the directory."""
        deadline = time.monotonic() + _HANDOVER_TIMEOUT
        while True:
            try:
                self.addresses = self._start(flags)
                return self._await_ready()
            except StartError as error:
                if "in use by another process" not in error.message or time.monotonic() > deadline:
                    raise
            time.sleep(0.2)

    def _start(self, flags: List[str]) -> Dict[str, str]:
        """Starts the node, and returns the address of each port."""
        command = [self._program, "node", "-until-input-ends", *flags]
        for key, value in {**_DEFAULTS, **self.settings, "auth.users_file": self._folder / "users"}.items():
            command += ["-set", f"{key}={value}"]
        with open(self._folder / "log", "wb") as log:
            pipe = subprocess.PIPE
            self._process = subprocess.Popen(command, bufsize=0, stdin=pipe, stdout=pipe, stderr=log, env=self._env, **_OWN_GROUP)
        self._resources.callback(_end, self._process)
        _started.add(self)
        for line in self._process.stdout or ():
            if line.startswith(b"ready "):
                return dict(word.split("=") for word in line.decode().split()[1:])
        raise self._failure()

    def _await_ready(self) -> None:
        """Waits until the node has loaded its data, which is later than that it listens."""
        if not {"http", "native"} <= self.addresses.keys():
            raise StartError("a local node needs server.port and server.native_port")
        while self.running:
            with contextlib.closing(http.client.HTTPConnection(self.addresses["http"])) as link, contextlib.suppress(ConnectionError):
                link.request("GET", "/readyz")
                if link.getresponse().status != http.HTTPStatus.SERVICE_UNAVAILABLE:
                    return
            time.sleep(0.02)
        raise self._failure()

    def _failure(self) -> StartError:
        status = self._process.wait()
        lines = (self._folder / "log").read_text("utf-8", "replace").strip().splitlines()
        return StartError(f"the node ended with status {status}: " + "\n".join(map(printable, lines[-5:])))

    def _disown(self) -> None:
        """Makes a forked process neither stop the node of its parent, nor keep that node running."""
        self.stop.detach()
        _close_pipes(self._process)


def _close_pipes(process: subprocess.Popen[Any]) -> None:
    for pipe in (process.stdin, process.stdout):
        if pipe:
            pipe.close()


def _end(process: subprocess.Popen[Any]) -> None:
    _close_pipes(process)
    try:
        process.wait(_STOP_TIMEOUT)
    except subprocess.TimeoutExpired:
        process.kill()
        process.wait()


_started: weakref.WeakSet[NodeProcess] = weakref.WeakSet()


def _after_fork() -> None:
    for node in list(_started):
        node._disown()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)
