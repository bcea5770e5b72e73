// Reads the streams of a plain WebTransport session, and compares them with what fastpath_test.go sends.

const query = new URLSearchParams(location.search);

/** Returns the number of a stream, which is its first byte, or throws if it has other bytes than were sent. */
async function check(stream) {
  const got = [];
  const reader = stream.getReader();
  for (let read = await reader.read(); !read.done; read = await reader.read()) {
    for (const byte of read.value) got.push(byte);
  }
  const n = got[0];
  const size = n % 3 === 0 ? 200 * n + 200 : 200 + n;
  const wrong = got.findIndex((byte, i) => byte !== ((n + 7 * i + (i >> 8)) & 255));
  if (got.length !== size || wrong >= 0) throw new Error(`stream ${n} has ${got.length} bytes, the first wrong one at ${wrong}`);
  return n;
}

async function readAll() {
  const value = new Uint8Array(query.get("hash").match(/../g).map((pair) => parseInt(pair, 16)));
  const transport = new WebTransport(query.get("url"), { serverCertificateHashes: [{ algorithm: "sha-256", value }] });
  await transport.ready;
  const streams = transport.incomingUnidirectionalStreams.getReader();
  const count = Number(query.get("count"));
  const checks = [];
  while (checks.length < count) checks.push(check((await streams.read()).value));
  const different = new Set(await Promise.all(checks)).size;
  return different === count ? "all bytes are right" : `only ${different} different streams`;
}

readAll().catch(String).then((result) => { window.result = result; });
