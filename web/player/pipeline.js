// Plays one source for <moq-player>: holds its seat and its screen, and falls back to HLS. Another source gets a new pipeline.

import { audioLabels } from "../media/metadata.js";
import { Connection } from "../qmux/connection.js";
import { NativeHLS, needsHLS, playsHLS } from "./hls.js";
import { Reporter } from "./reporter.js";
import { decodes, Screen } from "./screen.js";
import { Seat } from "./seat.js";
import { videoLabels } from "./settings.js";
import { isPlaying, stateOf } from "./state.js";
import { NO_CHOICES } from "./tracklists.js";
import { fill } from "./words.js";

/** Milliseconds until everything is tried again when HLS has failed, too. */
const AGAIN = 5000;

/** The statistics before anything has played. */
export const NO_STATS = { latency: null, behind: 0, frames: 0, relay: "", transport: "", bitrate: 0, playing: false, sound: false, quality: 0, hidden: false };

/** @typedef {import("./pass.js").Pass} Pass */
/** @typedef {import("./words.js").Words} Words */

/** @typedef {object} Options
 * @property {(name: string) => string | null} attribute of the element
 * @property {() => ((url: string) => string) | undefined} webSocket the element's property
 * @property {Pass} pass the credential to begin with
 * @property {import("./timed.js").Timed} timed outlasts the pipeline
 * @property {() => void} changed asks for an update
 * @property {() => void} restart asks for a new pipeline
 * @property {(type: string, detail: unknown) => void} tell passes an event of the seat to the page */

export class Pipeline {
  screen;
  seat;
  reporter = new Reporter(this, () => this.#reports);
  /** Plays in place of the screen, which is closed then. @type {NativeHLS | null} */
  hls = null;
  /** The name of what the screen plays; "" = it has had no session. */
  name = "";
  closed = false;
  #previous = /** @type {Seat | null} */ (null); // plays on until the seat of a new token does
  #failing = /** @type {number | null} */ (null); // since when nothing answers
  #state = /** @type {import("./state.js").State} */ ("unset");
  #paused = false;
  #hidden = document.hidden;
  #volume = 1;
  #surfaces;
  #options;

  /** @param {{ canvas: HTMLCanvasElement, video: HTMLVideoElement }} surfaces @param {Options} options */
  constructor(surfaces, options) {
    this.#surfaces = surfaces;
    this.#options = options;
    this.screen = new Screen(surfaces, () => queueMicrotask(options.changed), options.attribute("run") ?? "");
    this.seat = this.#makeSeat(options.pass);
    this.screen.rewind.moved = (played) => options.timed.moved(played);
    options.timed.stage = this.screen;
  }

  /** Connects, and plays until close. */
  start() {
    this.seat.run();
  }

  /** Goes on with another credential: in the open session, or else with a new seat. @param {Pass} pass */
  renew(pass) {
    if (!this.#previous && this.seat.adopt(pass)) return;
    if (this.#previous) this.seat.close();
    this.#previous ??= this.seat;
    this.seat = this.#makeSeat(pass);
    this.seat.run();
  }

  close() {
    if (this.closed) return;
    this.reporter.close();
    this.closed = true;
    this.#closeSeats();
    this.output.close();
    this.hls = this.#options.timed.stage = null;
  }

  /** What shows video and plays audio. */
  get output() {
    return this.hls ?? this.screen;
  }

  /** What pauses and seeks. */
  get deck() {
    return this.hls ?? this.screen.rewind;
  }

  /** The video rendition that plays, if that is known. */
  get rendition() {
    const { list, now } = this.screen.qualities;
    return this.hls || now < 0 ? undefined : list[now];
  }

  get hasVideo() {
    return this.hls ? this.hls.size[0] > 0 : this.screen.qualities.list.length > 0;
  }

  /** A browser that plays HLS does not say. */
  get hasAudio() {
    return this.hls !== null || this.screen.audioTracks.now >= 0 && !this.screen.failures.audio;
  }

  /** Whether the video element plays the video, or could. */
  get fitsVideoElement() {
    return this.hls ? this.hasVideo : this.screen.fitsVideoElement;
  }

  /** Whether the player has paused the video element to wait for media. */
  get waiting() {
    return !this.hls && this.screen.waiting;
  }

  get usesWebAudio() {
    return !this.hls && this.screen.usesWebCodecs;
  }

  /** What a page can choose from, and the video rendition that it has chosen. A browser that plays HLS chooses by itself. */
  get offer() {
    if (this.hls || this.closed) return { video: NO_CHOICES, audio: NO_CHOICES, selected: -1 };
    const { film, qualities, audioTracks } = this.screen;
    return { video: qualities, audio: audioTracks, selected: film.quality.indexIn(qualities.list) };
  }

  /** Whether nobody can see the player. Video then stops, if the engine can play without it. */
  get hidden() {
    return this.#hidden;
  }

  set hidden(hidden) {
    if (hidden === this.#hidden || this.hls) return;
    this.screen.film.hidden = this.#hidden = hidden;
  }

  /** Whether there is no frame to show: before the first, and after the end. */
  get blank() {
    const { hls, screen } = this;
    if (this.#state === "ended") return true;
    return hls ? hls.frames === 0 && hls.size[0] === 0 : screen.frames === 0 || screen.film.ended && !screen.rewind.playback;
  }

  /** The URL of the stream's thumbnail, until the first frame; "" = none. */
  get thumbnail() {
    return this.blank && this.screen.frames === 0 ? this.seat.thumbnail : "";
  }

  get audible() {
    return this.#volume > 0 && this.output.audible;
  }

  /** @param {number} volume 0 to 1 */
  set volume(volume) {
    this.output.volume = this.#volume = volume;
  }

  /** @param {boolean} paused */
  set paused(paused) {
    if (paused === this.#paused && !this.hls) return; // the browser may have paused HLS by itself
    this.#paused = paused;
    this.deck.paused = paused;
  }

  get stats() {
    const { hls, screen, seat, audible: sound } = this, transport = seat.session?.transport;
    if (hls) return { ...NO_STATS, frames: hls.frames, transport: "HLS", playing: isPlaying(this.#state), sound, quality: hls.size[1] };
    return {
      latency: screen.latency, behind: screen.behind, frames: screen.frames, relay: seat.relay,
      transport: !transport ? "" : transport instanceof Connection ? "WebSocket" : "WebTransport", bitrate: screen.bitrate,
      playing: screen.flows, sound, quality: this.rendition?.height ?? 0, hidden: this.#hidden,
    };
  }

  /** Returns the state, after it has changed to HLS or asked for a restart if that is due. @param {number} now
   * @param {{ chosen: boolean, played: boolean }} facts the page names a broadcast; media has come before */
  update(now, facts) {
    const before = this.#state, state = this.hls?.state ?? this.#stateOf(now, facts);
    this.#failing = state === "unreachable" ? this.#failing ?? now : null;
    const unreachable = now - (this.#failing ?? now), rewound = this.screen.rewind.playback !== null;
    if (this.hls && unreachable > AGAIN) this.#options.restart();
    const playlist = !this.hls && facts.chosen && this.#options.attribute("hls");
    const fallsBack = playlist && needsHLS({ decodes, state, unreachable, rewound }) && playsHLS(this.#surfaces.video);
    this.#state = fallsBack ? this.#fallBack(playlist).state : state;
    if (this.#state === "offline" && before !== "offline") this.seat.explain(); // a relay announces nothing that the token may not read
    this.reporter.update(this.#state);
    return this.#state;
  }

  /** Where to report. HLS can begin before there is a seat, and nobody renews that of a public stream then. */
  get #reports() {
    const { seat } = this, stream = this.#options.attribute("stream");
    if (!this.hls) return seat.reports;
    const url = seat.reports?.url ?? (stream && seat.reportsURL(stream));
    return url ? { url, token: seat.token } : null;
  }

  /** The state in words. @param {Words} words */
  describe(words) {
    const state = this.#state, { name, position, reason, accessEnded } = this.seat;
    const text = words[state === "expired" && accessEnded ? "accessEnded" : state];
    return fill(text, { name, position, reason: state === "unsupported" ? this.screen.failures.video : reason });
  }

  /** What the controls show of tracks, their faults, and recordings. @param {Words} words */
  tracks(words) {
    const { film, rewind, failures } = this.screen, { video, audio, selected } = this.offer, steps = video.list.length;
    const optional = steps > 0 && this.hasAudio; // the video is
    const receiving = !this.hls && (isPlaying(this.#state) || this.#state === "buffering" && rewind.playback !== null);
    return {
      blocked: this.#volume > 0 && !this.output.audible && this.hasAudio, silent: this.hls ? "" : failures.audio,
      qualities: videoLabels(video.list).concat(optional ? words.audioOnly : []), quality: optional && film.audioOnly ? steps : selected,
      slow: receiving && film.slow, audioOnly: receiving && optional && video.now < 0 && (film.slow || film.audioOnly),
      offered: !this.hls && this.#state === "offline" && rewind.offered, missesLive: !this.hls && rewind.missesLive,
      recorded: this.hls ? this.hls.complete : rewind.playback !== null,
      resumedLive: !this.hls && rewind.resumedLive, audioTracks: audioLabels(audio.list), audioTrack: audio.now,
    };
  }

  /** @param {number} index of a rendition; -1 = automatic; the one after the last = audio alone */
  chooseQuality(index) {
    const { film, qualities } = this.screen;
    film.audioOnly = index === qualities.list.length;
    film.quality.chosen = qualities.list[index] ?? null;
  }

  /** @param {Pass} pass @returns {Seat} */
  #makeSeat(pass) {
    const { attribute, webSocket, changed, restart, tell } = this.#options;
    const current = () => seat === this.seat && !this.closed;
    /** @type {Seat} */
    const seat = new Seat({
      attribute, webSocket, pass,
      play: async (link, name) => {
        if (!current()) return seat.close();
        this.name ||= seat.name;
        return this.name === seat.name ? this.screen.film.play(link, name) : restart(); // a token for another stream
      },
      tell: (type, detail) => {
        if (!current()) return;
        if (type !== "token") this.#closePrevious();
        changed();
        tell(type, detail);
      },
    });
    return seat;
  }

  #closePrevious() {
    this.#previous?.close();
    this.#previous = null;
  }

  #closeSeats() {
    this.seat.close();
    this.#closePrevious();
  }

  /** Whether a live broadcast brings nothing only because it has no audio that plays, and nobody sees its video. */
  get #resting() {
    const { film, qualities, rewind } = this.screen;
    const live = this.seat.session !== null && film.announced !== null && !rewind.playback;
    return this.#hidden && live && qualities.list.length > 0 && qualities.now < 0 && !this.hasAudio;
  }

  /** The state of Media over QUIC. @param {number} now @param {{ chosen: boolean, played: boolean }} facts */
  #stateOf(now, facts) {
    const { screen, seat } = this, { film } = screen;
    if (screen.flows) seat.denial = seat.obstacle = null;
    return stateOf(now, {
      ...facts, paused: this.#paused, unsupported: screen.failures.video !== "", flows: screen.flows || facts.played && this.#resting,
      ended: film.ended, tracks: film.qualities.list.length + film.audioTracks.list.length > 0, linked: seat.session?.since ?? null,
      announced: film.announced, interrupted: film.interrupted, recording: screen.rewind.state, obstacle: seat.obstacle, denial: seat.denial,
    });
  }

  /** Gives up on Media over QUIC. @param {string} playlist its URL */
  #fallBack(playlist) {
    this.reporter.quit();
    this.#closeSeats();
    this.screen.close();
    this.#options.timed.fallBack();
    this.#failing = null;
    const hls = this.hls = new NativeHLS(this.#surfaces, playlist, this.#options.changed);
    hls.volume = this.#volume;
    hls.paused = this.#paused;
    return hls;
  }
}
