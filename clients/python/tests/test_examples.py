"""The examples of README.md and the notebook do what they say."""

import contextlib
import doctest
import io
import os
import re
import runpy
import unittest
import warnings
from pathlib import Path
from unittest import mock

from kamaitachi import NoticeWarning, __version__

from .golden import ROOT
from .node import filings

README = Path(__file__).parents[1] / "README.md"


class Examples(unittest.TestCase):
    def setUp(self) -> None:
        """Makes the notices of a mistake in a query errors, as internal/test/misleading does."""
        filters = contextlib.ExitStack()
        filters.enter_context(warnings.catch_warnings())
        self.addCleanup(filters.close)
        warnings.filterwarnings("error", "late_ranks", NoticeWarning)

    def test_the_examples_of_the_readme(self) -> None:
        blocks = re.findall(r"```python\n(.*?)```", README.read_text(encoding="utf-8"), re.S)
        text = "\n".join(blocks).replace("127.0.0.1:7080", filings().native)
        test = doctest.DocTestParser().get_doctest(text, {}, "README.md", str(README), 0)
        out = io.StringIO()
        flags = doctest.ELLIPSIS | doctest.NORMALIZE_WHITESPACE
        failed = doctest.DocTestRunner(optionflags=flags).run(test, out=out.write, clear_globs=False).failed
        with test.globs["client"] as client:
            client.remove("table", table="weather")
            client.remove("subjects", subjects="city:oslo, city:rome")
        self.assertEqual(failed, 0, out.getvalue())

    def test_the_notebook(self) -> None:
        out = io.StringIO()
        with mock.patch.dict(os.environ, KAMAITACHI_ADDR=filings().native), contextlib.redirect_stdout(out):
            cells = runpy.run_path(str(ROOT / "examples" / "notebook" / "factor.py"))
        factor = cells["factor"]
        self.assertEqual((len(cells["answer"].dates), factor["at"].nunique()), (120, 99))  # of which some have filings
        self.assertIn("72% of the best fifth are in it a year later", out.getvalue())
        best = filings().shown(
            *("screen", "-table", "factor", "-at", "2012-06", "-known-at", "2012-06", "-limit", "5"),
            *("-columns", "roa = net_income / assets", "-sort", "roa"),
        )
        june = factor[factor["at"] == "2012-06-30"].head(5)
        self.assertEqual(list(zip(june.subject, june.roa)), [(row["subject"], row["roa"]) for row in best])
        cells["client"].remove("table", table="factor")
        cells["client"].close()

    def test_the_version_is_that_of_the_repository(self) -> None:
        self.assertEqual((ROOT / "internal" / "base" / "version" / "VERSION").read_text().strip(), __version__)
