"""The licence metadata of the package, and the wheel that is built from it."""

import importlib.metadata
import shutil
import subprocess
import sys
import tempfile
import unittest
import zipfile
from pathlib import Path

PACKAGE = Path(__file__).resolve().parents[1]
LICENSE = PACKAGE.parents[1] / "LICENSE"


def can_build():
    try:
        return int(importlib.metadata.version("setuptools").split(".")[0]) >= 77
    except importlib.metadata.PackageNotFoundError:
        return False


class PackagingTest(unittest.TestCase):
    def test_licence_is_that_of_the_project(self):
        # A build may not read files outside the package's directory, so it has a copy.
        self.assertEqual((PACKAGE / "LICENSE").read_bytes(), LICENSE.read_bytes())

    def test_licence_is_declared_as_pep_639_requires(self):
        text = (PACKAGE / "pyproject.toml").read_text()
        self.assertIn('\nlicense = "Apache-2.0"\nlicense-files = ["LICENSE"]\n', text)
        self.assertNotIn("License ::", text)

    @unittest.skipUnless(can_build(), "needs setuptools 77 or newer")
    def test_wheel_builds_without_deprecations_and_has_the_licence(self):
        with tempfile.TemporaryDirectory() as temporary:
            source = shutil.copytree(PACKAGE, Path(temporary) / "source")
            build = "from setuptools import build_meta; build_meta.build_wheel('dist')"
            done = subprocess.run([sys.executable, "-c", build], cwd=source, capture_output=True, text=True)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertNotIn("deprecat", done.stderr.lower())
            with zipfile.ZipFile(next((source / "dist").glob("*.whl"))) as wheel:
                info = {name.partition(".dist-info/")[2]: wheel.read(name) for name in wheel.namelist()}
        self.assertEqual(info["licenses/LICENSE"], LICENSE.read_bytes())
        self.assertIn(b"License-Expression: Apache-2.0", info["METADATA"])
