// Keeps a broadcast connected to its relay.

import { setPath, withToken } from "../chooser/credential.js";
import { open } from "../chooser/dial.js";
import { Session } from "../moq.js";

/** Milliseconds: how long a relay may take to connect, and the waits between attempts. */
const PATIENCE = 10_000, FIRST = 500, LONGEST = 10_000;

/** The code of a session whose token the relay does not take. */
const UNAUTHORIZED = 2;

export class Refused extends Error {}

/** Serves a broadcast until signal aborts. Throws if the relay does not allow it.
 *
 * A relay cannot refuse an announcement, only a session. So the session's path is the whole name, and the broadcast has none. The
 * path goes into SETUP, because a page does not learn why the request for a WebSocket was refused.
 * @param {string} url of the relay, with the name as its path @param {import("../chooser/dial.js").Options} access
 * @param {import("../broadcast.js").Broadcast} broadcast @param {AbortSignal} signal
 * @param {(kind: "WebTransport" | "WebSocket" | "") => void} connected is told over what; "" = not any more */
export async function serve(url, access, broadcast, signal, connected) {
  const over = new Promise((end) => { signal.addEventListener("abort", end); });
  const relay = Object.assign(new URL(url), { pathname: "/" });
  for (let wait = FIRST; !signal.aborted; wait = Math.min(2 * wait, LONGEST)) {
    try {
      const transport = await open(relay.href, { ...access, patience: PATIENCE });
      setPath(transport, withToken(url, access.token));
      const asked = broadcast.asked(transport);
      const session = new Session(transport, { publish: broadcast });
      session.setup().catch(() => {}); // closed says why
      over.then(() => session.close());
      asked.then(() => {
        if (!signal.aborted) connected(session.kind);
        wait = FIRST;
      });
      // A relay that is leaving serves until the next session is there.
      const end = await Promise.race([session.closed, session.goingAway.then(() => null), over]);
      if (end?.closeCode === UNAUTHORIZED) throw new Refused("You are not allowed to publish under this name. Check the name and the token.");
    } catch (err) {
      if (err instanceof Refused) throw err;
    }
    if (signal.aborted) return;
    connected("");
    await Promise.race([over, new Promise((wake) => { setTimeout(wake, wait * (0.8 + 0.4 * Math.random())); })]);
  }
}
