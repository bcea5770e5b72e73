// Connects the lock screen, the notification and the keys of a headset to a player. A page has one media session, which
// belongs to the player that was the last to become audible.

import { SKIP } from "./seekbar.js";
import { isError, isPlaying } from "./state.js";

/** What the session reads and controls.
 * @typedef {Pick<HTMLVideoElement, "play" | "pause" | "paused" | "currentTime" | "duration" | "seekable" | "title" | "poster">} Player */

/** @typedef {object} Status
 * @property {import("./state.js").State} state
 * @property {boolean} audible the broadcast has audio, and nothing mutes it
 * @property {boolean} webAudio it plays through Web Audio, and not through a media element */

/** What keeps a session open for Web Audio. @typedef {{ play(player: Player, paused: boolean): void, stop(): void }} Anchor */

/** @type {MediaSessionAction[]} */
const ACTIONS = ["play", "pause", "stop", "seekbackward", "seekforward", "seekto"];

export class SharedMediaSession {
  #session;
  #anchor;
  #owner = /** @type {Player | null} */ (null);
  #heard = /** @type {WeakSet<Player>} */ (new WeakSet()); // players that have been audible since they last paused
  #metadata = /** @type {MediaMetadata | null} */ (null); // ours; any other is the page's
  #shown = /** @type {Map<string, string>} */ (new Map()); // what the browser was last told, by subject

  /** @param {MediaSession} session @param {Anchor | null} anchor */
  constructor(session, anchor) {
    this.#session = session;
    this.#anchor = anchor;
  }

  /** A player keeps the session through pauses and stalls, and loses it when it is muted or over. @param {Player} player @param {Status} status */
  update(player, { state, audible, webAudio }) {
    const over = state === "unset" || state === "ended" || isError(state) && state !== "unsupported"; // whose audio plays on
    if (over || !audible) return this.release(player);
    if (player.paused) this.#heard.delete(player);
    if (isPlaying(state) && (!this.#heard.has(player) || !this.#owner)) this.#claim(player);
    if (player !== this.#owner) return;
    if (webAudio) this.#anchor?.play(player, player.paused);
    else this.#anchor?.stop();
    this.#show(player, isPlaying(state));
  }

  /** @param {Player} player */
  release(player) {
    this.#heard.delete(player);
    if (player !== this.#owner) return;
    this.#owner = null;
    this.#anchor?.stop();
    this.#setActions({});
    this.#setPosition(undefined);
    this.#session.playbackState = "none";
    if (this.#session.metadata === this.#metadata) this.#session.metadata = null;
  }

  /** @param {Player} player */
  #claim(player) {
    this.#heard.add(player);
    this.#owner = player;
    this.#shown.clear();
  }

  /** @param {Player} player @param {boolean} playing */
  #show(player, playing) {
    const session = this.#session, { paused, duration, poster } = player;
    const title = player.title || document.title, seekable = player.seekable.length > 0, live = !Number.isFinite(duration);
    const position = live ? 0 : Math.min(Math.max(player.currentTime, 0), duration);
    if (this.#differs("state", paused)) session.playbackState = paused ? "paused" : "playing";
    if (this.#differs("actions", seekable, live)) this.#setActions(actionsOf(player, seekable, live));
    if (this.#differs("position", duration, Math.floor(position), playing)) this.#setPosition({ duration: live ? Infinity : duration, position });
    const pagesOwn = session.metadata !== null && session.metadata !== this.#metadata;
    if (!pagesOwn && this.#differs("metadata", title, poster)) session.metadata = this.#metadata = metadataOf(title, poster);
  }

  /** Whether the values of a subject have changed since the last call. @param {string} subject @param {...unknown} values */
  #differs(subject, ...values) {
    const before = this.#shown.get(subject), now = values.join("\n");
    this.#shown.set(subject, now);
    return now !== before;
  }

  /** @param {Partial<Record<MediaSessionAction, MediaSessionActionHandler>>} handlers */
  #setActions(handlers) {
    for (const action of ACTIONS) {
      try {
        this.#session.setActionHandler(action, handlers[action] ?? null);
      } catch {
        // The browser does not know this action.
      }
    }
  }

  /** @param {MediaPositionState | undefined} state */
  #setPosition(state) {
    try {
      this.#session.setPositionState?.(state);
    } catch {
      this.#session.setPositionState(); // older browsers refuse the duration Infinity
    }
  }
}

/** @param {Player} player @param {boolean} seekable @param {boolean} live then the browser has no scale to seek on
 * @returns {Partial<Record<MediaSessionAction, MediaSessionActionHandler>>} */
function actionsOf(player, seekable, live) {
  const basic = { play: () => player.play(), pause: () => player.pause(), stop: () => player.pause() };
  if (!seekable) return basic;
  return {
    ...basic,
    seekbackward: ({ seekOffset }) => { player.currentTime -= seekOffset ?? SKIP; },
    seekforward: ({ seekOffset }) => { player.currentTime += seekOffset ?? SKIP; },
    seekto: live ? undefined : ({ seekTime }) => { player.currentTime = seekTime ?? player.currentTime; },
  };
}

/** MediaMetadata throws at artwork that is not a URL. @param {string} title @param {string} poster */
function metadataOf(title, poster) {
  try {
    return new MediaMetadata({ title, artwork: poster ? [{ src: poster }] : [] });
  } catch {
    return new MediaMetadata({ title });
  }
}
