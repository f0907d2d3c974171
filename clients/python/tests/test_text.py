"""Text from a server cannot control a terminal."""

import unittest

import kamaitachi
from kamaitachi._columns import texts

HOSTILE, ESCAPED = "a\x1b[2J\x9b\u202e平", r"a\x1b[2J\x9b\u202e平"


class Text(unittest.TestCase):
    def test_tables_and_rows_print_escapes_and_keep_their_data(self):
        table = kamaitachi.Table({HOSTILE: texts([HOSTILE])})
        self.assertEqual(repr(table), f"{ESCAPED}\n{ESCAPED}")
        self.assertEqual(repr(table[0]), f"Row({ESCAPED}={ESCAPED})")
        self.assertEqual(table[HOSTILE], [HOSTILE])

    def test_errors_print_escapes_and_keep_their_message(self):
        error = kamaitachi.NotFoundError(HOSTILE)
        self.assertEqual((str(error), error.message), (ESCAPED, HOSTILE))
