"""kamaitachi.local starts a private node, which lives as long as its clients."""

import gc
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path
from unittest import mock

import kamaitachi

from .golden import ROOT
from .node import PROGRAM, WAIT

ROW = {"subject": "A", "report_date": "2024", "v": 3}

# It forks a worker that outlives it, and another that exits as Python normally does.
NOTEBOOK = """
import os, signal, sys, time, kamaitachi
signal.signal(signal.SIGINT, signal.default_int_handler)
client = kamaitachi.local(sys.argv[1])
if os.fork() == 0:
    client.close()
    sys.exit()
os.wait()
try:
    print(client.address, flush=True)
    for _ in range(6000):  # a signal just before a sleep is handled only after it
        time.sleep(0.1)
except KeyboardInterrupt:
    time.sleep(0.3)
    client.put([{"subject": "A", "report_date": "2024", "v": 3}], table="t", create=True)
if os.fork():
    print("written", flush=True)
sys.stdin.read()
"""


def listens(address):
    host, port = address.split(":")
    with socket.socket() as link:
        return link.connect_ex((host, int(port))) == 0


class Local(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder, self.data = Path(folder.name), Path(folder.name) / "my data; 1 "
        environment = mock.patch.dict(os.environ, PATH=os.path.dirname(PROGRAM), TMPDIR=folder.name)
        environment.start()
        self.addCleanup(environment.stop)

    def test_data_stays_and_the_node_is_private(self):
        os.environ.update(KAMAITACHI_SERVER_MODE="slave", KAMAITACHI_TLS_CA_FILE="absent")
        with kamaitachi.local(self.data) as client:
            client.put([ROW], table="t", create=True)
            self.assertRegex(client.address + client.url, r"^127\.0\.0\.1:\d+http://127\.0\.0\.1:\d+$")
            with kamaitachi.Client(client.address, tls=False) as stranger, self.assertRaises(kamaitachi.UnauthenticatedError):
                stranger.catalog()
        self.assertFalse(listens(client.address))
        self.assertEqual(list(self.folder.iterdir()), [self.data])
        with kamaitachi.local(str(self.data)) as again:
            self.assertNotEqual(again.token, client.token)
            self.assertEqual(again.get("A", table="t")[0]["v"], 3)
        with self.assertRaisesRegex(ValueError, "other data than the sample"):
            kamaitachi.local(self.data, sample=True)

    def test_the_example_of_the_guide_is_silent_and_leaves_no_files(self):
        guide = (ROOT / "docs" / "guides" / "research.md").read_text(encoding="utf-8")
        code, printed = re.search(r"```python\n(.*?)```\s*```text\n(.*?)```", guide, re.S).groups()
        done = subprocess.run([sys.executable, "-c", code], cwd=Path(__file__).parents[1], capture_output=True, text=True)
        self.assertEqual((done.stdout, done.stderr), (printed, ""))
        self.assertEqual(list(self.folder.iterdir()), [])

    def test_the_whole_guide_prints_what_it_shows(self) -> None:
        guide = (ROOT / "docs" / "guides" / "research.md").read_text(encoding="utf-8")
        code, printed = ("".join(re.findall(f"```{language}\n(.*?)```", guide, re.S)) for language in ("python", "text"))
        env = {**os.environ, "PYTHONPATH": str(Path(__file__).resolve().parents[1])}
        done = subprocess.run([sys.executable, "-c", code], cwd=self.folder, env=env, capture_output=True, text=True)
        self.assertEqual((done.stdout, done.stderr), (printed, ""))

    def test_a_cell_can_run_twice(self):
        first, second = (kamaitachi.local(self.data, sample=True) for _ in range(2))
        with self.assertRaisesRegex(ValueError, "other settings"):
            kamaitachi.local(self.data, settings={"memory.limit": "1GiB"})
        first.close()
        first.close()
        second.ping()
        second.with_options(timeout=1).close()
        self.assertFalse(listens(second.address))

    def test_a_deleted_directory_starts_afresh(self):
        with kamaitachi.local(self.data, settings={"limits.panel_cost": 1e11}) as first:
            first.put([ROW], table="t", create=True)
            shutil.rmtree(self.data)
            with kamaitachi.local(self.data) as second:
                self.assertNotIn("t", second.catalog()["name"])
                second.put([ROW], table="t", create=True)

    def test_an_abandoned_node_stops(self):
        address = kamaitachi.local(self.data).address
        gc.collect()
        self.assertFalse(listens(address))

    def test_errors_name_their_cause(self):
        with self.assertRaisesRegex(ValueError, "needs a directory"):
            kamaitachi.local()
        with self.assertRaisesRegex(kamaitachi.StartError, "limit.*plenty"):
            kamaitachi.local(self.data, settings={"memory.limit": "plenty"})
        os.environ["PATH"] = str(self.folder)
        with self.assertRaisesRegex(kamaitachi.StartError, "pip install.*PATH"):
            kamaitachi.local(self.data)

    @unittest.skipUnless(hasattr(os, "fork"), "needs process groups")
    def test_the_node_survives_an_interrupt_but_not_a_kill(self):
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
        command = [sys.executable, "-c", NOTEBOOK, self.data]
        with subprocess.Popen(command, cwd=Path(__file__).parents[1], start_new_session=True, **pipes) as python:
            try:
                address = python.stdout.readline().strip()
                os.killpg(python.pid, signal.SIGINT)
                self.assertEqual(python.stdout.readline(), "written\n")
                with self.assertRaisesRegex(kamaitachi.StartError, "in use"):
                    kamaitachi.local(self.data)
            finally:
                python.kill()
            with kamaitachi.local(self.data) as client:  # as after a restart of the kernel
                self.assertEqual(client.get("A", table="t")[0]["v"], 3)
            deadline = time.monotonic() + WAIT
            while listens(address):
                self.assertLess(time.monotonic(), deadline)
                time.sleep(0.02)
