"""Runs DuckDB, polars or NumPy on one thread, as a peer of the benchmarks.

The argument names the engine. Each input line is one statement: SQL for DuckDB, and otherwise Python
with polars imported as pl. Result rows are printed with "|" between their values, and nothing
for null. An empty line ends a request, and is acknowledged with END. An error ends the program.

A line such as @["screen", {"x": 1}]@["screen", {"x": 2}] calls methods of the variable peer without
compiling anything, and prints the last result: a DataFrame, or a sequence of arrays.
"""

import importlib
import json
import os
import sys
from collections.abc import Callable, Iterable, Sequence

END = "end of answer"

Rows = Iterable[Sequence[object]]
Engine = Callable[[str], Rows]


def open_duckdb() -> Engine:
    connection = importlib.import_module("duckdb").connect(":memory:", config={"threads": "1"})
    connection.execute("set enable_progress_bar = false")

    def run(statement: str) -> Rows:
        rows: Rows = connection.execute(statement).fetchall()
        return rows

    return run


def open_polars() -> Engine:
    os.environ["POLARS_MAX_THREADS"] = os.environ["OPENBLAS_NUM_THREADS"] = "1"  # read on import
    polars = importlib.import_module("polars")
    names: dict[str, object] = {"pl": polars}

    def call(calls: str) -> Rows:
        for method, argument in json.loads(f"[{calls[1:].replace('@', ',')}]", parse_int=float):
            result = getattr(names["peer"], method)(argument)
        if isinstance(result, polars.DataFrame):
            return list(result.rows())
        return zip(*([v if v == v else None for v in column.tolist()] for column in result))

    def run(statement: str) -> Rows:
        if statement.startswith("@"):
            return call(statement)
        try:
            expression = compile(statement, "<statement>", "eval")
        except SyntaxError:  # an assignment
            exec(statement, names)
            return []
        result = eval(expression, names)
        rows: Rows = result.rows() if isinstance(result, polars.DataFrame) else [[result]]
        return rows

    return run


def main() -> None:
    sys.tracebacklimit = 0  # only the start of an error is reported
    run = {"duckdb": open_duckdb, "polars": open_polars, "numpy": open_polars}[sys.argv[1]]()
    for line in sys.stdin:
        if not line.strip():
            print(END, flush=True)
            continue
        for row in run(line.strip()):
            sys.stdout.write("|".join("" if value is None else str(value) for value in row) + "\n")


if __name__ == "__main__":
    main()
