#!/usr/bin/env python3
"""A TCP proxy on the loopback address that can be slowed and cut.

    bench/link.py DIRECTORY LISTEN_PORT:TARGET_PORT...

DIRECTORY/link says how it behaves: "up", "slow" (256 KiB/s and 50 ms for each connection and direction), or "cut". A cut link
holds its data back and delivers it late, which is harder on fencing than losing it. DIRECTORY/carried counts the bytes.
"""
import asyncio
import sys
from functools import partial
from pathlib import Path

directory = Path(sys.argv[1])
state = "up"
carried = 0


async def forward(reader, writer):
    global carried
    try:
        while data := await reader.read(65536):
            if state == "slow":
                await asyncio.sleep(max(0.05, len(data) / (256 << 10)))
            while state == "cut":
                await asyncio.sleep(0.1)
            carried += len(data)
            writer.write(data)
            await writer.drain()
    finally:
        writer.close()


async def connect(port, reader, writer):
    try:
        target_reader, target_writer = await asyncio.open_connection("127.0.0.1", port)
    except OSError:
        writer.close()
        return
    await asyncio.gather(forward(reader, target_writer), forward(target_reader, writer), return_exceptions=True)


async def main():
    global state
    for ports in sys.argv[2:]:
        listen, target = map(int, ports.split(":"))
        await asyncio.start_server(partial(connect, target), "127.0.0.1", listen)
    while True:
        state = (directory / "link").read_text().strip() or state
        (directory / "carried.new").write_text(str(carried))
        (directory / "carried.new").replace(directory / "carried")
        await asyncio.sleep(0.1)


asyncio.run(main())
