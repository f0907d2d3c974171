"""The program of Kamaitachi, for one platform."""

import os
import signal
import subprocess
import sys
from pathlib import Path

#: The path of the program.
PROGRAM = Path(__file__).with_name("kamaitachi.exe" if sys.platform == "win32" else "kamaitachi")


def main() -> None:
    """Runs the program with the arguments of this process."""
    command = [str(PROGRAM), *sys.argv[1:]]
    if sys.platform == "win32":  # its exec does not wait
        signal.signal(signal.SIGINT, lambda *_: None)  # the program handles the interrupt
        sys.exit(subprocess.call(command))
    else:
        signal.signal(signal.SIGPIPE, signal.SIG_DFL)  # Python ignores it, which the program would inherit
        os.execv(PROGRAM, command)
