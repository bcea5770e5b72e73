// What the address of a relay's page says, and the addresses that the page gives to players and encoders.

/** What the relay says of itself, in config.json.
 * @typedef {{ port?: string, sockets?: boolean, certificate?: string, ingest?: string[] }} Config */

/** The broadcast and the token that an address names: /#cam.hang, /?jwt=TOKEN or /#cam.hang?jwt=TOKEN, which servers and their
 * logs do not see. @param {{ search: string, hash: string }} location */
export function visit({ search, hash }) {
  const at = hash.indexOf("?"), name = hash.slice(1, at < 0 ? undefined : at);
  const queries = [at < 0 ? "" : hash.slice(at), search].map((query) => new URLSearchParams(query));
  const token = queries.map((query) => query.get("jwt") ?? query.get("token")).find((found) => found !== null) ?? "";
  return { name: decode(name), token };
}

/** @param {string} text that somebody may have typed */
function decode(text) {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/** Where sessions connect. @param {{ protocol: string, hostname: string, port: string, origin: string }} location of the page @param {Config} config */
export function relayOf({ hostname, port, origin }, config) {
  if (config.sockets) return `${origin}/`;
  const at = config.port || port;
  return new URL(`https://${hostname}${at ? `:${at}` : ""}/`).href;
}

/** The address of a broadcast for our elements. @param {string} relay @param {string} name */
export function sourceOf(relay, name) {
  return relay + name.split("/").map(encodeURIComponent).join("/");
}

/** A line to copy, or two where an encoder has two fields. @typedef {{ label: string, text: string }} Line */

/** The lines that publish a broadcast.
 * @param {string} relay @param {Config} config @param {string} name @param {boolean} token whether the relay wants one: it is not shown
 * @returns {Line[]} */
export function linesOf(relay, { certificate, ingest = [] }, name, token) {
  const publish = [token ? "MOQ_JWT=TOKEN" : "", "moqmesh publish", relay, "--name", word(name), "--media", certificate ? `--tls-fingerprint ${certificate}` : ""];
  const lines = [{ label: "ffmpeg", text: `ffmpeg -re -i in.mp4 -c copy -f mpegts - | ${publish.filter(Boolean).join(" ")}` }];
  for (const address of ingest) {
    const at = address.replace(/\/$/, "");
    if (at.startsWith("srt:")) {
      const stream = encodeURIComponent(`publish:${name}${token ? ":TOKEN" : ""}`).replaceAll("%3A", ":").replaceAll("%2F", "/");
      lines.push({ label: "OBS or ffmpeg, SRT", text: `${at}?pkt_size=1316&streamid=${stream}` });
      continue;
    }
    lines.push({ label: "OBS, server", text: at }, { label: "OBS, stream key", text: `${encodeURI(name)}${token ? "?token=TOKEN" : ""}` });
  }
  return lines;
}

/** The link to a broadcast on the relay's page, and the HTML that plays it on another.
 * @param {string} origin of the page @param {string} relay @param {Config} config @param {string} name
 * @param {boolean} token whether the relay wants one: it is not shown @returns {Line[]} */
export function sharesOf(origin, relay, { certificate }, name, token) {
  const socket = new URL(origin).pathname === "/" ? origin : `${origin}/`; // proxies match their path with the slash
  const attributes = { src: sourceOf(relay, name), certificate, websocket: relay === `${origin}/` ? "" : socket, token: token ? "TOKEN" : "" };
  const written = Object.entries(attributes).filter(([, value]) => value).map(([key, value]) => ` ${key}="${value}"`).join(""); // URLs, hex: no quotes
  return [
    { label: "Link", text: `${sourceOf(`${origin}/#`, name)}${token ? "?jwt=TOKEN" : ""}` },
    { label: "Embed code", text: `<script type="module" src="${origin}/play/bundle/moq-player.js"></script>\n<moq-player${written}></moq-player>` },
  ];
}

/** One word for a shell, whatever is in it. @param {string} text */
function word(text) {
  return /^[\w./:@%+-]+$/.test(text) && !text.startsWith("-") ? text : `'${text.replaceAll("'", "'\\''")}'`;
}
