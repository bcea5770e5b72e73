// Shows the player outside its box: in full screen, or picture in picture. Browsers float only a video element, and an iPhone
// fills the screen with nothing else, so the player changes to its video element for these.

/** Milliseconds that the video element has to show a frame. Browsers accept a request for about five seconds after a click;
 * WebKit counts this transient activation as a gesture for full screen, too (Document::mediaUserGestureReason). */
const LOADING = 4000;

/** A video element with WebKit's own API for full screen.
 * @typedef {HTMLVideoElement & { webkitEnterFullscreen?: () => void, webkitExitFullscreen?: () => void, webkitDisplayingFullscreen?: boolean }} Video */

export class Presentation {
  #host;
  #video;
  #pipeline;

  /** @param {HTMLElement} host @param {Video} video in its shadow root
   * @param {{ pipeline: () => import("./pipeline.js").Pipeline | null, setPaused: (paused: boolean) => void }} player */
  constructor(host, video, { pipeline, setPaused }) {
    this.#host = host;
    this.#video = video;
    this.#pipeline = pipeline;
    for (const type of ["play", "pause"]) { // the browser's own buttons
      video.addEventListener(type, () => {
        if (this.native && !(video.paused && pipeline()?.waiting)) setPaused(video.paused);
      });
    }
    for (const type of ["leavepictureinpicture", "webkitendfullscreen"]) {
      video.addEventListener(type, () => {
        if (type === "leavepictureinpicture" ? !this.videoFullScreen : !this.floating) pipeline()?.screen.useBestEngine();
      });
    }
    for (const type of ["enterpictureinpicture", "leavepictureinpicture", "webkitbeginfullscreen", "webkitendfullscreen"]) {
      video.addEventListener(type, () => host.dispatchEvent(new Event(type)));
    }
  }

  get floating() {
    return this.#host.shadowRoot?.pictureInPictureElement === this.#video;
  }

  /** Whether the video element alone fills the screen, as on an iPhone. */
  get videoFullScreen() {
    return Boolean(this.#video.webkitDisplayingFullscreen);
  }

  /** Whether the browser shows the video element outside the page, with its own controls. */
  get native() {
    return this.floating || this.videoFullScreen;
  }

  get fullScreen() {
    return Boolean(document.fullscreenEnabled) && this.#host.matches(":fullscreen") || this.videoFullScreen;
  }

  get canFloat() {
    return Boolean(document.pictureInPictureEnabled && this.#pipeline()?.fitsVideoElement);
  }

  get canVideoFullScreen() {
    return Boolean(this.#video.webkitEnterFullscreen && this.#pipeline()?.fitsVideoElement);
  }

  get canFullScreen() {
    return document.fullscreenEnabled || this.canVideoFullScreen;
  }

  /** Enters picture-in-picture. */
  async float() {
    if (!this.canFloat) throw new DOMException("This broadcast cannot be shown picture in picture here", "NotSupportedError");
    try {
      await this.#loadVideo();
      return await this.#video.requestPictureInPicture();
    } catch (err) {
      if (!this.native) this.#pipeline()?.screen.useBestEngine();
      throw err;
    }
  }

  /** If the browser refuses because the video came too long after the click, the player stays on the video element, so that the
   * next click works at once. */
  async enterVideoFullScreen() {
    if (!this.canVideoFullScreen) throw new DOMException("This broadcast cannot be shown in full screen here", "NotSupportedError");
    const loading = this.#loadVideo();
    if (loading) await loading;
    this.#video.webkitEnterFullscreen?.();
  }

  exitVideoFullScreen() {
    if (this.videoFullScreen) this.#video.webkitExitFullscreen?.();
  }

  async toggleFloating() {
    await (this.floating ? document.exitPictureInPicture() : this.float());
  }

  async toggleFullScreen() {
    if (document.fullscreenEnabled) await (this.#host.matches(":fullscreen") ? document.exitFullscreen() : this.#host.requestFullscreen());
    else if (this.videoFullScreen) this.exitVideoFullScreen();
    else if (this.canFullScreen) await this.enterVideoFullScreen();
  }

  /** Takes the video back into the page. */
  exitNative() {
    if (this.floating) document.exitPictureInPicture().catch(console.warn);
    this.exitVideoFullScreen();
  }

  /** Changes to the video element. Returns what to wait for, or null if it has a frame already. */
  #loadVideo() {
    const video = this.#video;
    this.#pipeline()?.screen.useVideoElement();
    if (video.readyState > video.HAVE_NOTHING) return null;
    const signal = AbortSignal.timeout(LOADING);
    return new Promise((done) => {
      video.addEventListener("loadeddata", done, { once: true, signal });
      signal.addEventListener("abort", done);
    });
  }
}
