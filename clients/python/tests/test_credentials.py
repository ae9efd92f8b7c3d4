"""Reads the file MOORAGE_CREDENTIALS as editors save it. Needs no cluster."""

import os
import pathlib
import tempfile
import unittest
from unittest import mock

from moorage.kv import _stored_access_key

TEXT = "[default]\r\naws_access_key_id = id\r\naws_secret_access_key = hidden\r\n"


def read(saved):
    with tempfile.TemporaryDirectory() as directory:
        file = pathlib.Path(directory, "key")
        file.write_bytes(saved)
        with mock.patch.dict(os.environ, MOORAGE_CREDENTIALS=str(file)):
            return _stored_access_key()


class CredentialsTest(unittest.TestCase):
    def test_byte_order_marks_are_read(self):
        for encoding in ("utf-8", "utf-16-le", "utf-16-be"):
            self.assertEqual(read(("\ufeff" + TEXT).encode(encoding)), ("id", "hidden"))
        self.assertEqual(read(TEXT.encode()), ("id", "hidden"))

    def test_utf_16_without_a_mark_is_refused_with_a_remedy(self):
        for encoding in ("utf-16-le", "utf-16-be"):
            with self.assertRaisesRegex(ValueError, "key has no .* save it as UTF-8"):
                read(TEXT.encode(encoding))
