"""aiomoqt's pub_media or sub_media, with its arguments, listing each media object as a line of JSON on standard output.

    media_aiomoqt.py pub_media|sub_media ARGUMENT...

Both tools only count objects. Their lists can be compared field by field.
"""

import importlib
import json
import sys
import zlib
from typing import Any

from aiomoqt.media import LocTrackPublisher, LocTrackSubscriber, StreamMapping

produce, on_object = LocTrackPublisher.produce, LocTrackSubscriber._on_object


def texts(properties: dict[int, Any] | None) -> dict[str, str]:
    return {hex(k): str(v) if isinstance(v, int) else bytes(v).hex() for k, v in (properties or {}).items()}


def report(**fields: Any) -> None:
    print(json.dumps(fields), file=sys.__stdout__, flush=True)


async def produce_listed(track: LocTrackPublisher, out: Any) -> None:
    write = out.write

    async def write_listed(group: int, number: int, payload: bytes, **options: Any) -> None:
        report(
            Track=track.trackname,
            Group=group,
            Subgroup={StreamMapping.PER_GROUP: 0, StreamMapping.PER_OBJECT: number}.get(track.mapping),
            ID=number,
            Checksum=zlib.crc32(payload),
            Properties=texts(options["extensions"](track.session)),
            TrackProperties=texts(track._track_properties(track.session)),
        )
        await write(group, number, payload, **options)

    out.write = write_listed
    await produce(track, out)


def on_object_listed(track: LocTrackSubscriber, message: Any, size: int, at: int, group: int, subgroup: int | None) -> None:
    if message.payload:  # a relay may mark the end of a group in another way than the publisher
        report(
            Track=track.trackname,
            Group=group,
            Subgroup=subgroup,
            ID=message.object_id,
            Checksum=zlib.crc32(message.payload),
            Properties=texts(message.extensions),
            TrackProperties=texts(track.track_properties),
        )
    on_object(track, message, size, at, group, subgroup)


if __name__ == "__main__":
    LocTrackPublisher.produce, LocTrackSubscriber._on_object = produce_listed, on_object_listed
    sys.stdout = sys.stderr
    importlib.import_module("aiomoqt.tools." + sys.argv.pop(1)).main()
