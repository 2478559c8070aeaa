"""Runs the ClickHouse server that is inside the library of chdb. Arguments: the library, and the server's options."""
import ctypes
import os
import sys

words = [b"clickhouse-server", *map(os.fsencode, sys.argv[2:])]
main = ctypes.CDLL(sys.argv[1])["_Z25mainEntryClickHouseServeriPPc"]
sys.exit(main(len(words), (ctypes.c_char_p * (len(words) + 1))(*words, None)))
