// Opens transports to relays: WebTransport, or a WebSocket where that does not get through.

import { dial } from "./qmux/connection.js";

/** The protocol inside; @moq/net speaks it as well. */
export const VERSION = "moq-lite-05";

/** How long a transport may take to connect, in milliseconds. */
const PATIENCE = 10_000;

/** Opens one over WebTransport.
 * @param {string} url https @param {{ hashes?: string[], signal?: AbortSignal }} [options] hashes: SHA-256 of the
 *   certificates to trust, in hex; none leaves it to the browser. signal: gives up an attempt
 * @returns {Promise<WebTransport>} */
export async function openWebTransport(url, { hashes = [], signal } = {}) {
  if (!webTransportWorks()) throw new Error("this browser has no WebTransport that works");
  const transport = new WebTransport(url, {
    protocols: [VERSION],
    serverCertificateHashes: hashes.map((hex) => ({ algorithm: "sha-256", value: fromHex(hex) })),
  });
  transport.closed.catch(() => {});
  const giveUp = () => transport.close();
  signal?.addEventListener("abort", giveUp);
  await transport.ready.finally(() => signal?.removeEventListener("abort", giveUp));
  if (transport.protocol === VERSION) return transport;
  transport.close();
  throw new Error(`no ${VERSION} over WebTransport`);
}

/** Opens one over WebTransport or a WebSocket, whichever is sooner.
 * @param {string} url https
 * @param {{ hashes?: string[], webSocket?: string, delay?: number, patience?: number }} [options] webSocket: URL to
 *   try, too, once WebTransport has failed or delay milliseconds have passed; by default the same, "" = none.
 *   patience: milliseconds for each */
export async function openEither(url, { hashes, webSocket = url, delay = 500, patience = PATIENCE } = {}) {
  const first = within(patience, (signal) => openWebTransport(url, { hashes, signal }));
  if (webSocket === "") return first;
  let won = false;
  const second = Promise.race([first, sleep(delay)]).catch(() => {}).then(() => {
    if (won) throw new Error("not needed");
    return within(patience, (signal) => openWebSocket(webSocket, hashes, signal));
  });
  first.then(() => { won = true; }, () => {});
  const both = [first, second];
  const winner = await Promise.any(both).catch((all) => {
    throw new Error(all.errors.map((err) => err.message).join("; "));
  });
  for (const p of both) p.then((transport) => { if (transport !== winner) transport.close(); }, () => {});
  return winner;
}

/** Opens one over a WebSocket. There browsers trust no certificate by its hash. For an https URL with hashes plain text
 * is tried as well, but only on this machine, or where the page itself came in plain text.
 * @param {string} url ws, wss, or http and https for the same place @param {string[]} [hashes]
 * @param {AbortSignal} [signal] gives it up */
export async function openWebSocket(url, hashes = [], signal = undefined) {
  const address = url.replace(/^http/, "ws");
  const plain = mayBePlain(address);
  return dial(address, VERSION, signal).catch((err) => {
    if (!url.startsWith("https") || hashes.length === 0 || !plain) throw err;
    return dial(address.replace(/^wss/, "ws"), VERSION, signal);
  });
}

/** Whether plain text to a host gives nothing away: it is this machine, or the page came in plain text. @param {string} url */
export function mayBePlain(url) {
  return globalThis.location?.protocol === "http:" || LOOPBACK.test(new URL(url).hostname);
}

const LOOPBACK = /^(localhost|127(\.\d+){3}|\[::1\])$/;

/** Whether this browser's WebTransport can carry a broadcast. Firefox before 153 takes two streams at a time, and 153
 * has no way to agree on a protocol. WebKit (Safari, all of iOS, and apps that show pages, whatever they call themselves)
 * stops taking any after some minutes. @param {string} [agent] @param {string} [vendor] */
export function webTransportWorks(agent = globalThis.navigator?.userAgent ?? "", vendor = globalThis.navigator?.vendor ?? "") {
  if (typeof WebTransport === "undefined") return false;
  if ("ready" in WebTransport.prototype && !("protocol" in WebTransport.prototype)) return false;
  const firefox = /Firefox\/(\d+)/.exec(agent);
  if (firefox) return Number(firefox[1]) >= 153;
  return !/^Apple/.test(vendor) && (!/AppleWebKit\//.test(agent) || /Chrom(e|ium)\//.test(agent));
}

function sleep(milliseconds) {
  return new Promise((wake) => { setTimeout(wake, milliseconds); });
}

/** Gives up an attempt after a while; a transport that comes later is closed.
 * @template {{ close(): void }} T @param {number} patience @param {(signal: AbortSignal) => Promise<T>} open */
function within(patience, open) {
  const late = new AbortController();
  const transport = open(late.signal);
  transport.then((t) => { if (late.signal.aborted) t.close(); }, () => {});
  let timer;
  const timeout = new Promise((_, fail) => {
    timer = setTimeout(() => {
      late.abort();
      fail(new Error("timed out"));
    }, patience);
  });
  return Promise.race([transport, timeout]).finally(() => clearTimeout(timer));
}

function fromHex(hex) {
  return new Uint8Array(hex.match(/../g)?.map((pair) => parseInt(pair, 16)) ?? []);
}
