"""aiomoqt's moq-interop-client, with its arguments, but with sessions that outlive PUBLISH_NAMESPACE_DONE.

By default aiomoqt closes a session on that message. A draft-16 subscriber gets it on the control stream and NAMESPACE_DONE on
another stream, so "subscribe-namespace-lifecycle" would pass or fail by which of the two it reads first.
"""

from typing import Any

from aiomoqt.client import MOQTClient
from aiomoqt.tools import moq_interop_client
from aiomoqt.types import MOQTMessageType


async def ignore(_session: object, _message: object) -> None:
    pass


class Client(MOQTClient):
    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self.register_handler(MOQTMessageType.PUBLISH_NAMESPACE_DONE, ignore)


if __name__ == "__main__":
    moq_interop_client.MOQTClient = Client
    moq_interop_client.main()
