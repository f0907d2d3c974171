"""What users write in questions, as the protocol has it."""

from __future__ import annotations

import re
from typing import Any, Dict, Iterable, List, Mapping, Optional, Sequence, Union

from .times import Time, upper

Names = Union[str, Iterable[str]]
#: Expressions: a text with commas between them, or a list. Of columns each may have a name: "margin = a / b".
Expressions = Union[str, Iterable[str]]
Columns = Union[Expressions, Mapping[str, str]]

# Parts of an answer, in "with".
_NAMES, _REPORTS, SUPERSEDED, MORE = 1, 2, 4, 16


def limited(limit: Optional[int]) -> int:
    """Returns a limit; None is as many rows as one answer may have."""
    return -1 if limit is None else limit


def names(value: Names) -> List[str]:
    """Returns names as a list."""
    if isinstance(value, str):
        return [name for name in map(str.strip, value.split(",")) if name]
    found = list(value)
    for name in found:
        if not isinstance(name, str):
            raise TypeError(f"{name!r} is not a name: want a string")
    return list(map(str, found))


def selected(listed: Optional[Names]) -> List[str]:
    """Returns subjects or report types as the wire has them: None is absent, and an empty list is a name that nothing has."""
    return [] if listed is None else names(listed) or [""]


def view(ids: Sequence[str], table: Union[str, int], types: Optional[Names], known_at: Optional[Time], more: int) -> Dict[str, Any]:
    """Returns the group that says of which reports which figures are asked."""
    return {
        "table": str(table),
        "ids": list(ids),
        "report_types": selected(types),
        "known_at": upper(known_at),
        "with": _NAMES | _REPORTS | more,
    }


def ranking(field: str, order: str) -> Dict[str, Any]:
    """Returns the group that says how rows are ranked."""
    return {"field": field, "order": order_of(order)}


def order_of(order: str) -> int:
    """Returns the number of an order."""
    if order not in ("desc", "asc"):
        raise ValueError(f"order {order!r}: want desc or asc")
    return int(order == "asc")


def selection(topic: str, tag: str, keyword: str, exact: bool) -> Dict[str, Any]:
    """Returns the group that selects subjects of a topic by a tag."""
    return {"kind": tag, "topic": topic, "keyword": keyword, "match": int(exact)}


def expressions(text: Expressions) -> Iterable[str]:
    """Splits a text at commas that stand outside of brackets, texts and quoted names."""
    if not isinstance(text, str):
        found = list(text)
        for expression in found:
            if not isinstance(expression, str):
                raise TypeError(f"{expression!r} is not an expression: want a string")
        return found
    parts, depth = [""], 0
    # A single quote after a letter is part of a name, as in owners' equity.
    for piece in re.findall(r'"[^"]*"?|`[^`]*`?|' r"(?<!\w)'(?:[^']|'')*'|.", text, re.S):
        depth += (piece == "(") - (piece == ")")
        if piece == "," and depth == 0:
            parts.append("")
        else:
            parts[-1] += piece
    return [part.strip() for part in parts if part.strip()]


def columns_of(columns: Columns) -> List[Dict[str, str]]:
    """Returns the columns of a screen: names, or NAME = EXPRESSION."""
    if isinstance(columns, Mapping):
        return [{"as": "" if name == of else name, "of": of} for name, of in columns.items()]
    found = []
    for column in expressions(columns):
        named = re.fullmatch(r"\s*(\w+)\s*=(?!=)(.*)", column, re.S)
        found.append({"as": named[1], "of": named[2].strip()} if named else {"of": column})
    return found


def sort_key(text: str) -> Dict[str, Any]:
    """Returns a sort key: an expression, behind which asc or desc may stand."""
    expression, _, last = text.rpartition(" ")
    if last in ("asc", "desc") and expression:
        return {"of": expression.strip(), "order": order_of(last)}
    return {"of": text}


def first(keys: Sequence[str]) -> str:
    """Returns the subject by which a node is chosen."""
    return keys[0] if keys else ""
