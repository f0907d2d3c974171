"""Makes the methods of the clients from the functions that make requests, so that both have one surface."""

from __future__ import annotations

import functools
import inspect
import re
from typing import Any, Callable


def method(build: Callable[..., Any], run: str, awaited: bool, form: str = "{}") -> Any:
    """Returns a method that makes a request with build and hands it to the method run of its client. form is the type that it
    returns, with {} for the result of the request."""

    @functools.wraps(build)
    def call(self: Any, *args: Any, **kwargs: Any) -> Any:
        return getattr(self, run)(build(*args, **kwargs))

    signature = inspect.signature(build)
    itself = inspect.Parameter("self", inspect.Parameter.POSITIONAL_ONLY)
    answer = re.findall(r"\w+", str(signature.return_annotation))[-1]  # of Request[Table], or of a Generator
    call.__signature__ = signature.replace(  # type: ignore[attr-defined]
        parameters=[itself, *signature.parameters.values()],
        return_annotation=f"Awaitable[{answer}]" if awaited else form.format(answer),
    )
    return call
