"""Prints what a notebook can rely on in kamaitachi.local.

The arguments are the directory of the client, and a directory for data. The program is on the PATH.
"""

import importlib
import sys


def main() -> None:
    """Prints each call, followed by indented statements about its node."""
    directory, data = sys.argv[1:]
    sys.path.insert(0, directory)
    kamaitachi = importlib.import_module("kamaitachi")
    with kamaitachi.local(data, sample=True, settings={"memory.limit": "2GiB"}) as client:
        print("local(directory, sample=True)")
        for kind, names in (
            ("topic", client.values()["value"]),
            ("formula", client.formulas()["id"]),
            ("screen", client.saved_screens()["name"]),
        ):
            print(*(f"\t{kind} {name}" for name in sorted(names)), sep="\n")
        print("\turl", client.url.rpartition(":")[0])
        print("\tshares its node:", kamaitachi.local(data).address == client.address)
        with kamaitachi.Client(client.address, token=client.token, tls=False) as other:
            other.put([{"subject": "A", "report_date": "2024-01-02", "v": 3}], table="mine", create=True)
    with kamaitachi.local(data, sample=True) as client:
        print("local(directory, sample=True) again\n\tv =", client.get("A", table="mine")[0]["v"])


if __name__ == "__main__":
    main()
