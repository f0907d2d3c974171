"""Combines the topics and tags of the rows of one write. The rules are those of an import."""

from __future__ import annotations

from typing import Any, Dict, List, Optional, Tuple

from ._notices import warn_caller
from .times import DAY

#: The topic_mode of a SubjectUpdate that adds its topics.
_ADD_UNDATED = 1


class Lists:
    """The topics and tags of one call. With ``replace``, the topics of a subject's rows are its whole list."""

    def __init__(self, replace: bool) -> None:
        self._replace = replace
        self._topics: Dict[str, Dict[Optional[int], List[str]]] = {}  # The whole lists so far, by subject and day.
        self._tags: Dict[Tuple[str, Optional[int], str], List[str]] = {}  # The tags so far, by subject, day and kind.
        self._replaced: Dict[str, str] = {}  # For each subject, a tag that a later row lacks.

    def complete(self, update: Dict[str, Any]) -> None:
        """Takes the fields of the next SubjectUpdate, and changes them so that they keep the topics of earlier rows."""
        key, day = update["key"], None if update["effective"] is None else update["effective"] // DAY
        if "topics" in update:
            self._complete_topics(update, key, day)
        kinds: Dict[str, List[str]] = {}
        for tag in update.get("tags", ()):
            kinds.setdefault(tag["kind"], []).append(tag["text"])
        for kind, texts in kinds.items():
            for earlier in self._tags.get((key, day, kind), ()):
                if earlier and earlier not in texts:
                    self._replaced[key] = earlier
            self._tags[key, day, kind] = texts

    def _complete_topics(self, update: Dict[str, Any], key: str, day: Optional[int]) -> None:
        # After a dated list, an undated row is the start of the subject's history in this call.
        if day is None and not self._replace and key not in self._topics:
            update["topic_mode"] = _ADD_UNDATED
            return
        days = self._topics.setdefault(key, {})
        if update["topics"]:
            update["topics"] = list(dict.fromkeys([*days.get(day, ()), *update["topics"]]))
        days[day] = update["topics"]

    def warn(self) -> None:
        """Warns if rows replace each other's tags."""
        if self._replaced:
            first = min(self._replaced)
            found = f"rows of {len(self._replaced)} subjects replace each other's tags, such as {self._replaced[first]!r} of {first!r}"
            warn_caller(UserWarning(f"{found}, and the last row wins; list all of them in one row"))
