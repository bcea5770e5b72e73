"""aiomoqt outlasts its first token: python renew_aiomoqt.py URL NAMESPACE TRACK DRAFT SECRET

It signs tokens with the HS256 secret, and presents them by REQUEST_UPDATE. It fails unless objects still arrive after the first
token has expired, every answer has EXPIRES, and a bad token is refused without ending the session.
"""

import asyncio
import base64
import hmac
import json
import sys
import time

from aiomoqt.client import MOQTClient
from aiomoqt.types import MOQTRequestError, ParamType, SetupParamType
from aiomoqt.utils.url import parse_relay_url

LIFE = 8  # seconds


def encode(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=")


def sign(secret):
    claims = {"subscribe": ["**"], "sub": "python", "exp": int(time.time()) + LIFE}
    signed = encode(b'{"alg":"HS256"}') + b"." + encode(json.dumps(claims).encode())
    return signed + b"." + encode(hmac.digest(secret.encode(), signed, "sha256"))


def check_expires(answer):
    expires = getattr(answer, "expires", None) or answer.parameters[ParamType.EXPIRES]  # only SUBSCRIBE_OK has the attribute
    assert 0 < expires <= LIFE * 1000, answer


async def present(session, request, token):
    return await session.request_update(request, parameters={ParamType.AUTH_TOKEN: token}, wait_response=True)


async def main(url, namespace, track, draft, secret):
    relay = parse_relay_url(url)
    client = MOQTClient(relay.host, relay.port, path="", use_quic=relay.use_quic, verify_tls=False, supported_drafts=int(draft))
    arrived = asyncio.Event()
    async with client.connect() as session:
        first_expiry = time.time() + LIFE
        await session.client_session_init(parameters={SetupParamType.AUTH_TOKEN: sign(secret)})
        accepted = await session.subscribe(namespace, track, wait_response=True, on_object=lambda *_: arrived.set())
        check_expires(accepted)
        while time.time() < first_expiry + 1:
            await asyncio.sleep(1)
            check_expires(await present(session, accepted.request_id, sign(secret)))
        arrived.clear()
        await asyncio.wait_for(arrived.wait(), LIFE)

        try:
            await present(session, accepted.request_id, sign("another secret"))
        except MOQTRequestError as refusal:
            assert "token-signature" in str(refusal), refusal
        else:
            raise AssertionError("a bad token was accepted")
        check_expires(await session.subscribe(namespace, track, parameters={ParamType.AUTH_TOKEN: sign(secret)}, wait_response=True))


asyncio.run(main(*sys.argv[1:]))
