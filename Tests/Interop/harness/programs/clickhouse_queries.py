"""Runs ClickHouse as a library. Each line of standard input is a query as JSON, and each line of standard output is its result.

    clickhouse_queries.py FOLDER        FOLDER has config.xml and data/
"""
import importlib.util
import json
import os
import pathlib
import sys
from types import ModuleType


def load_engine() -> ModuleType:
    """Loads the library without its Python package. After `import chdb`, S3Queue fails with "Shutdown was called"."""
    package = importlib.util.find_spec("chdb")
    assert package and package.origin
    spec = importlib.util.spec_from_file_location("_chdb", pathlib.Path(package.origin).with_name("_chdb.abi3.so"))
    assert spec and spec.loader
    engine = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(engine)
    return engine


def main(folder: str) -> None:
    # The library reads the data of an INSERT from standard input, and may print to standard output.
    queries, results = os.fdopen(os.dup(0)), os.fdopen(os.dup(1), "w")
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    os.dup2(2, 1)
    connection = load_engine().connect(f"{folder}/data?config-file={folder}/config.xml")
    for line in queries:
        try:
            result = {"rows": connection.query(json.loads(line), "TSV").bytes().decode().strip()}
        except RuntimeError as error:
            result = {"error": str(error)}
        print(json.dumps(result), file=results, flush=True)
    # The library aborts in an ordinary exit.
    os._exit(0)


if __name__ == "__main__":
    main(sys.argv[1])
