"""Warns of the topics and tags that a write takes away by replacing their lists. The rules are those of an import."""

from __future__ import annotations

import math
from bisect import bisect_right
from typing import Any, Dict, Generator, List, Optional, Tuple

from ._attributes import ATTRIBUTES
from ._calls import Request
from ._notices import warn_caller
from .errors import ForbiddenError, NodeError, TooLargeError
from .times import DAY

#: The topics of a subject from each day on. Its initial topics are at minus infinity.
History = Dict[float, List[str]]

_SETS_TOPICS = 1 << ATTRIBUTES.index("topics")
_FIRST_PAGE, _MAX_PAGE = 32, 1_024
_MEMBERS = "use kamaitachi import -members, which the client of kamaitachi.local() runs with import_file(path, members=True)"


class ReplacedLists:
    """The topics and tags of one call."""

    def __init__(self) -> None:
        self._topics: Dict[str, History] = {}
        self._tags: Dict[Tuple[str, float, str], List[str]] = {}  # by subject, day and kind
        self._replaced: Dict[str, str] = {}  # by subject: a topic or tag that a later row lacks

    def add(self, update: Dict[str, Any]) -> None:
        """Takes the fields of the next SubjectUpdate."""
        key, day = update["key"], _day(update["effective"])
        if "topics" in update:
            self._replace(key, self._topics.setdefault(key, {}), day, update["topics"])
        kinds: Dict[str, List[str]] = {}
        for tag in update.get("tags", ()):
            kinds.setdefault(tag["kind"], []).append(tag["text"])
        for kind, texts in kinds.items():
            self._replace(key, self._tags, (key, day, kind), texts)

    def _replace(self, subject: str, lists: Dict[Any, List[str]], place: object, texts: List[str]) -> None:
        if lacking := _first_lacking(lists.get(place, []), texts):
            self._replaced[subject] = lacking
        lists[place] = texts

    def warn(self) -> Generator[Request[Any], Any, None]:
        """Compares the topics with the stored ones, and issues the warnings."""
        _warn(self._replaced, "rows of {} subjects replace each other's topics or tags, such as {!r} of {!r}, and the last row wins")
        try:
            stored = yield from _stored_topics(sorted(self._topics))
        except ForbiddenError:  # a user may be allowed to write only
            return
        except NodeError as error:
            warn_caller(UserWarning(f"cannot check whether subjects lose topics: {error}"))
            return
        lost = {key: topic for key, written in self._topics.items() if (topic := _lost(stored.get(key, {}), written))}
        _warn(lost, "{} subjects lose a topic, such as {!r} of {!r}, because a write replaces all topics of a subject")


def _warn(found: Dict[str, str], text: str) -> None:
    if found:
        first = min(found)
        warn_caller(UserWarning(f"{text.format(len(found), found[first], first)}; list all of them in one row, or {_MEMBERS}"))


def _day(effective: Optional[int]) -> float:
    return -math.inf if effective is None else effective // DAY


def _first_lacking(texts: List[str], others: List[str]) -> str:
    return next((text for text in texts if text and text not in others), "")


def _lost(stored: History, written: History) -> str:
    """Returns a stored topic that a write takes away on some day, or "". An empty list is an explicit request, and does not count."""
    before: List[str] = []
    for day in sorted({*stored, *written}):
        before = stored.get(day, before)
        if written.get(day) and (topic := _first_lacking(before, written[day])):
            return topic
    return ""


def _stored_topics(keys: List[str]) -> Generator[Request[Any], Any, Dict[str, History]]:
    """Returns the topics of some sorted keys, and of their neighbours. Pages grow, so a few keys read little, and many need few pages."""
    found: Dict[str, History] = {}
    done, after, limit = 0, "", _FIRST_PAGE
    while done < len(keys):
        fields = {"after": max(after, keys[done][:-1]), "limit": limit, "history": 1}
        try:
            page = yield Request("SUBJECTS", fields, lambda answer, _: answer, linearizable=True)
        except TooLargeError:
            if limit == 1:
                raise
            limit //= 2
            continue
        for version in page["history"]:
            history = found.setdefault(version["subject"], {})
            if version["set"] & _SETS_TOPICS:
                history[_day(version["effective"])] = version["topics"]
        for subject in page["subjects"]:
            after = subject["key"]
            found.setdefault(after, {-math.inf: subject["topics"]})
        if len(page["subjects"]) < limit:
            break
        done, limit = bisect_right(keys, after), min(2 * limit, _MAX_PAGE)
    return found
