"""aiomoqt in a shared namespace: python shared_aiomoqt.py publish|offer|watch URL TRACK DRAFT

Groups are numbered by the clock, so all publishers of a track agree on its objects. Publishers and viewers print the
number of each group. A publisher closes its session when its input ends.
"""

import asyncio
import sys
import time

from aiomoqt.client import MOQTClient
from aiomoqt.track import PublishedTrack, SubscribedTrack
from aiomoqt.utils.url import parse_relay_url

NAMESPACE = "room"
GROUP_SECONDS = 0.5


class Ticks(PublishedTrack):
    async def produce(self, out):
        group = int(time.time() / GROUP_SECONDS)
        while True:
            group += 1
            await asyncio.sleep(max(0, group * GROUP_SECONDS - time.time()))
            await out.write(group, 0, str(group).encode(), group_start=True)
            print(group, flush=True)


def show(received, *_):
    if received.payload:
        print(bytes(received.payload).decode(), flush=True)


async def main(role, url, name, draft):
    relay = parse_relay_url(url)
    client = MOQTClient(
        relay.host,
        relay.port,
        path=relay.path or "",
        use_quic=relay.use_quic,
        verify_tls=False,
        supported_drafts=int(draft),
    )
    async with client.connect() as session:
        await session.client_session_init()
        if role == "watch":
            track = SubscribedTrack(session, NAMESPACE, name, on_object=show)
            await track.subscribe()
            await track.wait_closed()
        else:
            track = Ticks(session, NAMESPACE, name)
            await track.publish(announce_namespace=role == "publish", publish_track=role == "offer")
            print("published", file=sys.stderr, flush=True)
            await asyncio.to_thread(sys.stdin.read)


asyncio.run(main(*sys.argv[1:]))
