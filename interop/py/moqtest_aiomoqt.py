"""aiomoqt's moq-test publisher, and a viewer for it.

    python moqtest_aiomoqt.py origin DRAFT RELAY_URL PORT CERT KEY
    python moqtest_aiomoqt.py view DRAFT URL TRACK CASES

origin serves the tracks of draft-afrind-moq-test on a port of its own, and to a relay. view makes the requests in
CASES, a JSON list, and writes a line of JSON for each. The publisher ignores track names, so a new TRACK is one that
no relay has.
"""

import asyncio
import contextlib
import json
import sys
import types
import zlib

from aiomoqt.client import MOQTClient
from aiomoqt.tools import moqtest_origin
from aiomoqt.types import FilterType, GroupOrder, MOQTMessageType, MOQTRequestError
from aiomoqt.utils.url import parse_relay_url

PATIENCE = 10  # seconds


def client(url, draft):
    peer = parse_relay_url(url)
    return MOQTClient(
        peer.host, peer.port, path=peer.path or "", use_quic=True, verify_tls=False, supported_drafts=int(draft)
    )


async def origin(draft, url, port, cert, key):
    # The values of properties are random, and have to be the same for each viewer.
    moqtest_origin.random = types.SimpleNamespace(getrandbits=lambda bits: 2**bits - 5, randrange=lambda end: end // 2)
    server = moqtest_origin._build_server("127.0.0.1", int(port), cert, key, True, int(draft))
    publisher = client(url, draft)
    publisher.register_handler(MOQTMessageType.SUBSCRIBE, moqtest_origin._on_subscribe)
    publisher.register_handler(MOQTMessageType.FETCH, moqtest_origin._on_fetch)
    with contextlib.closing(await server.serve()):
        async with publisher.connect() as session:
            await session.client_session_init()
            await session.publish_namespace("moq-test-00", wait_response=True)
            await asyncio.Event().wait()


def describe(o, group, subgroup):
    properties = {str(key): repr(value) for key, value in (o.extensions or {}).items()}
    return {
        "Group": group,
        "ID": o.object_id,
        "Subgroup": subgroup,
        "Priority": o.publisher_priority,
        "Status": int(o.status or 0),
        "Size": len(o.payload),
        "Checksum": zlib.crc32(o.payload),
        "Properties": properties,
    }


async def subscribe(session, namespace, track, case):
    """Reads until the track has ended and the objects after the largest one have arrived."""
    objects, ends, changed = [], [], asyncio.Event()

    def on_object(o, _size, _time, group=None, subgroup=None):
        objects.append(describe(o, getattr(o, "group_id", group), subgroup))
        changed.set()

    def on_done(message):
        ends.append(int(message.status_code))
        changed.set()

    start = FilterType.LATEST_OBJECT if case["Request"] == "next" else FilterType.ABSOLUTE_START
    ok = await session.subscribe(
        namespace, track, filter_type=start, wait_response=True, on_object=on_object, on_done=on_done
    )
    after = (-1, -1)
    if start == FilterType.LATEST_OBJECT and ok.largest_group_id is not None:
        after = (ok.largest_group_id, ok.largest_object_id)
    p = moqtest_origin.parse_namespace(namespace)
    count = sum((group, i) > after for group in moqtest_origin._group_ids(p) for i in moqtest_origin._object_ids(p))
    with contextlib.suppress(TimeoutError):  # the result shows what is missing
        async with asyncio.timeout(PATIENCE):
            while not ends or len(objects) < count:
                await changed.wait()
                changed.clear()
    objects.sort(key=lambda o: (o["Group"], o["ID"]))
    return {"Objects": objects, "After": after, "End": f"PUBLISH_DONE {ends}"}


async def fetch(session, namespace, track, case):
    objects = []
    first, last = case["From"], case["To"]
    ok = await session.fetch(
        namespace,
        track,
        start_group=first[0],
        start_object=first[1],
        end_group=last[0],
        end_object=last[1],
        group_order=GroupOrder.DESCENDING if case["Request"] == "backward" else GroupOrder.ASCENDING,
        wait_response=True,
        on_object=lambda o, *_: objects.append(describe(o, o.group_id, o.subgroup_id)),
    )
    fin = await session.await_fetch_done(ok.request_id, PATIENCE)
    return {"Objects": objects, "End": "FIN" if fin else "no FIN"}


async def view(draft, url, track, cases):
    async with client(url, draft).connect() as session:
        await session.client_session_init()
        for number, case in enumerate(json.loads(cases)):
            request = subscribe if case["Request"] in ("all", "next") else fetch
            namespace = tuple(field.encode() for field in case["Namespace"])
            try:
                result = await request(session, namespace, f"{track}-{number}", case)
            except MOQTRequestError as refusal:
                result = {"End": f"refused: {refusal}"}
            print(json.dumps(result), flush=True)


asyncio.run({"origin": origin, "view": view}[sys.argv[1]](*sys.argv[2:]))
