"""Adapts the manual, which is written for GitHub, to MkDocs."""

from __future__ import annotations

import logging
import posixpath
import re
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from mkdocs.config.defaults import MkDocsConfig
    from mkdocs.structure.files import Files
    from mkdocs.structure.pages import Page

# A strict build fails on the warnings of the loggers below "mkdocs".
log = logging.getLogger("mkdocs.hooks")

REPOSITORY = Path(__file__).resolve().parents[2]
INDEX = "docs/README.md"

# These pages are for those who work on Kamaitachi or upgrade it. A search lists them after the pages of daily use.
BACKGROUND = re.compile(r"docs/internals/|CHANGELOG|CONTRIBUTING|.*/(DESIGN|FORMAT|SPEC|RESULTS)\.md")
BACKGROUND_BOOST = 0.2

HIDDEN = re.compile(r"^<!--.*?-->$", re.MULTILINE | re.DOTALL)
MARKED_FENCE = re.compile(r"^( *```\w+) .*$", re.MULTILINE)
PAGE_LINK = re.compile(r"\[([^]]+)\]\(([^()#]+\.md)\)")
# Code is matched too, because a generic call in it looks like a link.
CODE_OR_LINK = re.compile(r"```.*?```|`[^`\n]*`|\]\((?P<path>[^():#\s]+)(?P<anchor>#[^()\s]*)?\)", re.DOTALL)


def resolve(page: str, target: str) -> str:
    """Returns the path in the repository that a link on a page leads to."""
    return posixpath.normpath(posixpath.join(posixpath.dirname(page), target))


def on_config(config: MkDocsConfig) -> None:
    """Makes a tab of each section of the index, with the pages that the section links to."""
    manual = Path(config.docs_dir)
    navigation: list[dict[str, object]] = [{"Home": ["README.md", {"All pages": INDEX}]}]
    for section in (manual / INDEX).read_text(encoding="utf-8").split("\n## ")[1:]:
        heading = section.partition("\n")[0]
        pages = [{title: resolve(INDEX, target)} for title, target in PAGE_LINK.findall(section)]
        navigation.append({heading: pages})
    config.nav = navigation


def on_page_markdown(markdown: str, page: Page, config: MkDocsConfig, files: Files) -> str:
    """Removes what only the docs test reads, and points the links to source files at the repository."""
    source = page.file.src_uri
    if BACKGROUND.match(source):
        page.meta["search"] = {"boost": BACKGROUND_BOOST}

    def link(match: re.Match[str]) -> str:
        if match["path"] is None:
            return match[0]
        path, anchor = resolve(source, match["path"]), match["anchor"] or ""
        if files.get_file_from_path(path):
            return match[0]
        if files.get_file_from_path(path + "/README.md"):
            return f"]({posixpath.join(match['path'], 'README.md')}{anchor})"
        if not (REPOSITORY / path).exists():
            log.warning("%s links to %s, which does not exist", source, path)
        view = "tree" if (REPOSITORY / path).is_dir() else "blob"
        return f"]({config.repo_url}/{view}/main/{path}{anchor})"

    markdown = HIDDEN.sub("", markdown)
    markdown = MARKED_FENCE.sub(r"\1", markdown)
    return CODE_OR_LINK.sub(link, markdown)
