"""Real nodes for tests: bin/kamaitachi on free ports, with the filings of US companies that the demo loads."""

from __future__ import annotations

import atexit
import functools
import json
import os
import shutil
import subprocess
import tempfile
import time
import urllib.error
import urllib.request
from typing import Any, Dict, List, Tuple

from .golden import ROOT

PROGRAM = os.environ.get("KAMAITACHI", str(ROOT / "bin" / "kamaitachi"))
FILINGS = ROOT / "ingest" / "sample" / "bundled" / "us_reports.csv.gz"
WAIT = 60  # seconds


def child(*command: str) -> Tuple[subprocess.Popen, Dict[str, str]]:
    """Starts a command of the program that ends with this process, and returns it with its addresses."""
    with tempfile.TemporaryFile("w+") as log:
        pipes: Any = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": log}
        process = subprocess.Popen([PROGRAM, *command, "-until-input-ends"], text=True, **pipes)
        for line in process.stdout or ():
            if line.startswith(("ready ", "waiting ")):
                return process, dict(word.split("=") for word in line.split()[1:])  # type: ignore[misc]
        log.seek(0)
        raise RuntimeError(f"{' '.join(command)} ended before it was ready: {log.read()}")


def end(process: subprocess.Popen) -> None:
    """Ends a child, if it has not ended yet."""
    if process.stdin is not None and process.stdout is not None and not process.stdin.closed:
        process.stdin.close()
        process.wait(WAIT)
        process.stdout.close()


class Node:
    """A node that ends with this process."""

    def __init__(self, *settings: str, gateway: bool = False) -> None:
        if not os.path.exists(PROGRAM):
            raise FileNotFoundError(f"{PROGRAM}: make build makes it")
        self.dir = tempfile.mkdtemp(prefix="kamaitachi-python-")
        self.command_line = ["gateway"] if gateway else ["node", "-db", self.dir + "/data"]
        self.settings = ("server.port=0", "server.native_port=0", "log.level=error", *settings)
        self.start()
        atexit.register(self.stop)

    def start(self) -> None:
        """Starts the node, again on the ports that it had."""
        command = list(self.command_line)
        for setting in self.settings:
            command += ["-set", setting]
        self.process, places = child(*command)
        self.native, self.http = places["native"], places["http"]
        keys = {"native": "native_port", "http": "port", "replication": "replication_port"}
        ports = (f"server.{keys[name]}={place.rpartition(':')[2]}" for name, place in places.items() if name in keys)
        self.settings = (*self.settings, *ports)

    def await_ready(self) -> Node:
        """Waits until the node answers queries, which is later than that it listens."""
        deadline = time.monotonic() + WAIT
        while True:
            try:
                with urllib.request.urlopen(f"http://{self.http}/readyz", timeout=WAIT):
                    return self
            except urllib.error.URLError:
                if time.monotonic() > deadline:
                    raise
                time.sleep(0.02)

    def stop(self) -> None:
        """Ends the node and removes its data."""
        end(self.process)
        shutil.rmtree(self.dir, ignore_errors=True)

    def kill(self) -> None:
        """Ends the node as a crash does. It may be started again."""
        self.process.kill()
        end(self.process)

    def command(self, *args: str) -> str:
        """Runs a command of the program with this node, and returns what it prints."""
        env = {**os.environ, "KAMAITACHI_ADDR": self.native}
        return subprocess.run([PROGRAM, *args], env=env, check=True, capture_output=True, text=True).stdout

    def shown(self, *args: str) -> List[Dict[str, Any]]:
        """Returns the rows that a command prints."""
        rows: List[Dict[str, Any]] = json.loads(self.command(*args, "-o", "json"))
        return rows

    def json(self, path: str, **body: Any) -> Any:
        """Asks a JSON endpoint."""
        request = urllib.request.Request(f"http://{self.http}{path}", json.dumps(body).encode())
        with urllib.request.urlopen(request, timeout=WAIT) as answer:
            found = json.load(answer)
        if found.get("status_code", 0) != 0:  # only the legacy routes have it
            raise ValueError(found["status_msg"])
        return found["data"]


def cluster(size: int = 3, settings: Tuple[str, ...] = ()) -> List[Node]:
    """Returns the nodes of a new cluster, the first of which is its master, and a gateway before them."""
    folder = tempfile.mkdtemp(prefix="kamaitachi-python-")
    etcd, places = child("etcd", "-dir", folder, "-listen", "127.0.0.1:0", "-log-file", folder + "/log")
    atexit.register(lambda: (end(etcd), shutil.rmtree(folder, ignore_errors=True)))
    common = (f"server.expect={size}", "server.replication_port=0", "etcd.endpoints=" + places["etcd"])
    common += (f"cluster.secret_file={folder}/secret", *settings)
    nodes = []
    for n in range(size):
        own = (f"server.mode={'slave' if n else 'master'}", f"server.bootstrap={'false' if n else 'true'}")
        nodes.append(Node(*common, *own, f"server.service_name=n{n}", f"etcd.last_known={folder}/{n}.json"))
    nodes.append(Node("etcd.endpoints=" + places["etcd"], f"etcd.last_known={folder}/g.json", gateway=True))
    return [node.await_ready() for node in nodes]


@functools.cache
def filings() -> Node:
    """Returns a node with real filings, 2015 to 2017, which all tests share."""
    node = Node().await_ready()
    node.command("import", "-map", "us-reports", str(FILINGS))
    return node
