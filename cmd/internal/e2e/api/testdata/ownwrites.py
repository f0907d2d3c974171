"""Writes and reads for ownwrites_test.go. The arguments are sync or async, the addresses, and a subject."""

import asyncio
import inspect
import sys
from typing import Any

import kamaitachi
from kamaitachi import request

kind, addresses, subject = sys.argv[1:]
client: Any = (kamaitachi.AsyncClient if kind == "async" else kamaitachi.Client)(addresses, timeout=20)


async def done(result: Any) -> Any:
    return await result if inspect.isawaitable(result) else result


async def first_page() -> Any:
    events = client.watch(table="t", subjects=subject, columns="v")
    event = await done(events.__anext__() if kind == "async" else next(events))
    await done(events.aclose() if kind == "async" else events.close())
    return event.page


async def read(how: int) -> Any:
    """Reads the subject in one of several ways."""
    if how == 0:
        return (await done(client.pipeline([request.recent("v", subject, table="t")] * 8)))[-1]
    if how == 1:
        return await first_page()
    return await done(client.screen(table="t", subjects=subject, columns="v"))


async def serve() -> None:
    while line := await asyncio.to_thread(sys.stdin.readline):
        command, number = line.split()
        if command == "put":
            await done(client.put([{"subject": subject, "report_date": "2024-03-31", "v": int(number)}], table="t"))
            print(number, flush=True)
        else:
            print(int(next(iter((await read(int(number) % 3))["v"]), 0)), flush=True)


asyncio.run(serve())
