"""The parts of bench/compare.py. docs/development/measure-speed.md describes the method.

Start reading at `schedule`, which decides what runs when. `rows` and `map` list the workloads, `turn` runs one of them with wrk or
`s3load`, `clients` runs one with a client of Moorage, and `report` prints the tables.
`store` is the base of `moorage` and `peers`, which start the servers.
"""


class BenchError(Exception):
    """The run cannot continue. The message is for the user."""
