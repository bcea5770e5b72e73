// Gets the player to a relay and keeps it there: by the address in src, or by a seat from the control API.

import { visit } from "../addresses.js";
import { API } from "../api.js";
import { Chooser } from "../chooser.js";
import { sameSeat } from "../chooser/credential.js";
import { sources } from "../sources.js";
import { askDenial, tokenDenial } from "./denial.js";
import { Pass } from "./pass.js";

/** Milliseconds until a seat is asked for again, on average, and between two questions why a relay keeps the player out. */
const AGAIN = 3000, BETWEEN = 30_000;

/** @typedef {import("../chooser/link.js").Link} Link */

/** @typedef {object} Options
 * @property {(name: string) => string | null} attribute of the element
 * @property {() => ((url: string) => string) | undefined} webSocket the element's property
 * @property {Pass} [pass] for the control API
 * @property {(link: Link, broadcast: string) => Promise<void>} play
 * @property {(type: "relay" | "waiting" | "refused" | "token", detail: any) => void} tell is called after each change */

export class Seat {
  /** The URL of the relay in use, and the name of the broadcast. */
  relay = "";
  name = "";
  /** The URL of the stream's thumbnail; "" = the control API has named none. */
  thumbnail = "";
  /** Where the player reports; null = it has no seat from an API that takes reports. @type {import("./cmcd.js").Target | null} */
  reports = null;
  /** @type {import("./state.js").Obstacle | null} */
  obstacle = null;
  /** @type {import("./state.js").Denial | null} */
  denial = null;
  /** The place in the queue, and why there is no seat. */
  position = 0;
  reason = "";
  /** Whether the token has lasted until the end that no renewal passes, and is no longer accepted. */
  accessEnded = false;
  #options;
  #pass;
  #over = new AbortController();
  #chooser = /** @type {Chooser | null} */ (null);
  #link = /** @type {Link | null} */ (null); // the newest
  #linked = 0;
  #direct = /** @type {{ url: string, token: string } | null} */ (null); // the relay of src
  #asked = -Infinity;

  /** @param {Options} options */
  constructor(options) {
    this.#options = options;
    this.#pass = options.pass ?? new Pass("");
  }

  /** The newest session, and when it began; null: there is none. */
  get session() {
    return this.#link && !this.#link.signal.aborted ? { transport: this.#link.transport, since: this.#linked } : null;
  }

  /** The page's token, or its newest successor; "" = the page has given none. */
  get token() {
    return this.#pass.token;
  }

  get relays() {
    return this.#chooser?.relays ?? [];
  }

  /** Takes a seat and plays, again and again, until close. */
  async run() {
    const { signal } = this.#over, { attribute } = this.#options, byAPI = attribute("stream") || !attribute("src");
    while (!signal.aborted) {
      try {
        const chooser = byAPI ? await this.#byAPI() : this.#bySource();
        if (signal.aborted) return;
        this.#chooser = chooser;
        this.accessEnded = false;
        chooser.addEventListener("relay", (event) => this.#served(/** @type {CustomEvent} */ (event).detail));
        chooser.addEventListener("waiting", (event) => this.#wait(/** @type {CustomEvent} */ (event).detail));
        chooser.addEventListener("token", (event) => this.#renewed(/** @type {CustomEvent} */ (event).detail.token));
        await chooser.run();
      } catch (err) {
        if (signal.aborted) return;
        this.obstacle = "refused";
        this.reason = /** @type {Error} */ (err).message;
        const invalid = this.#pass.token && /** @type {{ status?: number }} */ (err).status === 401;
        this.accessEnded = Boolean(invalid && this.#chooser?.final);
        if (byAPI) this.denial = this.accessEnded ? "expired" : invalid ? tokenDenial(this.#pass.token, Date.now()) : null;
        this.#options.tell("refused", err);
        await new Promise((wake) => { setTimeout(wake, AGAIN * (0.5 + Math.random())); }); // a crowd does not return at once
      }
    }
  }

  /** Goes on with another token in the open session. Returns false if it takes a new seat. @param {Pass} pass */
  adopt(pass) {
    if (!this.session || !this.#chooser || !this.#direct && !sameSeat(this.#pass.token, pass.token)) return false;
    this.#pass = pass;
    if (this.#direct) this.#direct.token = pass.token;
    if (this.reports) this.reports.token = pass.token;
    this.denial = null;
    this.#asked = -Infinity;
    this.#chooser.setToken(pass.token);
    return true;
  }

  close() {
    this.#over.abort();
    this.#chooser?.close();
  }

  /** Asks the relay of src why nothing comes, unless it was asked a moment ago. */
  async explain() {
    if (!this.#direct || performance.now() - this.#asked < BETWEEN) return;
    this.#asked = performance.now();
    const { url, token } = this.#direct, relay = this.#sockets?.(url) ?? url, pinned = Boolean(this.#options.attribute("certificate"));
    const denial = relay ? await askDenial(relay, this.name, { token, pinned, admitted: this.session !== null }) : null;
    this.denial = denial ?? this.denial;
  }

  /** @param {string} stream its id */
  reportsURL(stream) {
    return new URL(`v1/play/${encodeURIComponent(stream)}/reports`, this.#apiURL).href;
  }

  get #apiURL() {
    return new URL(this.#options.attribute("api") ?? "/", location.href).href;
  }

  async #byAPI() {
    const { attribute } = this.#options, api = new API(this.#apiURL);
    const descriptor = await this.#pass.seat(api, attribute("stream") ?? "", { signal: this.#over.signal, waiting: (place) => this.#wait(place) });
    this.name = attribute("stream") || (descriptor.stream ?? "");
    this.thumbnail = /** @type {{ thumbnail?: string }} */ (descriptor).thumbnail ?? "";
    this.reports = "reports" in descriptor ? { url: this.reportsURL(this.name), token: "" } : null;
    this.#renewed(descriptor.token ?? "");
    return new Chooser(descriptor, { api, webSocket: this.#sockets, play: (link) => this.#play(link, descriptor.broadcast) });
  }

  /** Keeps the successor of a token that the page has given. @param {string} token */
  #renewed(token) {
    if (this.reports) this.reports.token = token;
    if (this.#over.signal.aborted || !this.#pass.keep(token)) return;
    this.#options.tell("token", { token });
  }

  #bySource() {
    const { attribute } = this.#options, src = new URL(attribute("src") ?? "", location.href), shared = visit(src);
    if (src.pathname === "/" && shared.name) src.pathname = shared.name.split("/").map(encodeURIComponent).join("/"); // a link to the relay's page
    src.hash = "";
    const names = new Map(sources(src.href, attribute("also") ?? "", location.href).map((url) => {
      const broadcast = decodeURIComponent(url.pathname.slice(1));
      url.pathname = "/";
      return [url.href, broadcast];
    }));
    const [[url, name]] = names, token = attribute("token") || shared.token;
    this.name = name;
    this.#direct = { url, token };
    const descriptor = {
      relays: [...names.keys()].map((url) => ({ url })), relay_cert_sha256: attribute("certificate") ?? undefined,
      token: attribute("token") || (src.searchParams.has("jwt") ? undefined : token), // one in the query is for that relay alone
    };
    return new Chooser(descriptor, { webSocket: this.#sockets, play: (link) => this.#play(link, names.get(link.relay.url) ?? name) });
  }

  /** A relay's URL for WebSockets; undefined: the same. @returns {((url: string) => string) | undefined} */
  get #sockets() {
    const { attribute } = this.#options, webSocket = this.#options.webSocket(), at = attribute("websocket");
    if (webSocket || at === null) return webSocket;
    const own = attribute("also") && !attribute("stream") ? new URL(attribute("src") ?? "", location.href).origin : null;
    return (url) => (own && new URL(url).origin !== own ? url : new URL(at, location.href).href.replace(/^http/, "ws"));
  }

  /** @param {Link} link @param {string} broadcast */
  #play(link, broadcast) {
    this.#link = link;
    this.#linked = performance.now();
    link.ended.addEventListener("abort", () => {
      if (link.ended.reason.why === "refused" && this.#direct) this.denial = tokenDenial(this.#direct.token, Date.now());
    });
    return this.#options.play(link, broadcast);
  }

  /** @param {{ url: string }} detail */
  #served(detail) {
    this.relay = detail.url;
    this.obstacle = null;
    if (this.denial && this.denial !== "forbidden" && this.denial !== "unauthorized") { // those two can come with a session
      this.denial = null;
      this.#asked = -Infinity;
    }
    this.#options.tell("relay", detail);
  }

  /** @param {{ full?: boolean, position?: number }} detail */
  #wait(detail) {
    this.position = detail.position ?? 0;
    this.obstacle = detail.position ? "queued" : detail.full ? "full" : "unreachable";
    if (this.obstacle === "unreachable") this.explain();
    this.#options.tell("waiting", detail);
  }
}
