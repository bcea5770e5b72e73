// What the publisher shows: the picture, the level of the audio, the devices and the buttons.

import { make, setText, styleSheet } from "../element.js";
import { followLevel } from "./level.js";

const style = styleSheet(`
  :host { display: block; color: #fff; background: #16181b; font: 14px/1.4 system-ui, sans-serif; border-radius: 8px; overflow: hidden }
  :host([hidden]), [hidden] { display: none !important }
  video { display: block; width: 100%; aspect-ratio: 16 / 9; object-fit: contain; background: #000 }
  video.mirror { transform: scaleX(-1) }
  meter { display: block; width: calc(100% - 16px); margin: 8px 8px 0 }
  div { display: flex; flex-wrap: wrap; gap: 8px; align-items: center; padding: 8px }
  p { margin: 0; flex: 1 1 12em }
  button, input, select { font: inherit; color: inherit; background: #2a2e34; border: 1px solid #6b7280; border-radius: 4px; padding: 4px 10px; min-height: 32px }
  input, select { flex: 1 1 10em; min-width: 0; text-overflow: ellipsis }
  button:disabled { opacity: .5 }
  button[aria-pressed=true] { background: #b91c1c }
  :focus-visible { outline: 2px solid #6cf; outline-offset: 1px }
`);

/** What a presenter can do.
 * @typedef {object} Actions
 * @property {() => void} preview
 * @property {(source: import("./source.js").Kind) => void} publish
 * @property {() => void} toggleMute
 * @property {() => void} stop
 * @property {(kind: "camera" | "microphone", id: string) => void} choose
 * @property {(facing: string) => void} face */

/** @param {string} id @param {string} text */
const button = (id, text) => make("button", { id, type: "button", part: `button ${id}` }, text);

export class Panel {
  video = make("video", { playsinline: "", autoplay: "", "aria-label": "What you publish", part: "picture" });
  #level = make("meter", { id: "level", high: "0.95", optimum: "0.5", "aria-label": "Audio level", part: "level" });
  #cameras = make("select", { id: "cameras", "aria-label": "Camera" });
  #microphones = make("select", { id: "microphones", "aria-label": "Microphone" });
  #turn = button("turn", "Switch camera");
  #devices = make("div", { id: "devices" }, this.#cameras, this.#microphones, this.#turn);
  #state = make("p", { id: "state", role: "status", part: "state" }, "Nothing is published");
  #preview = button("preview", "Preview");
  #camera = button("camera", "Publish camera");
  #screen = button("screen", "Publish screen");
  #mute = button("mute", "Mute");
  #stop = button("stop", "Stop");
  #link = make("input", { id: "link", type: "text", readonly: "", "aria-label": "Link for viewers" });
  #copy = button("copy", "Copy link");
  #sharing = make("div", { id: "sharing" }, this.#link, this.#copy);
  #stopLevel = () => {};
  #facing = "";

  /** @param {HTMLElement} host @param {Actions} actions */
  constructor(host, actions) {
    const root = host.attachShadow({ mode: "open" });
    root.adoptedStyleSheets = [style()];
    root.append(this.video, this.#level, this.#devices,
      make("div", {}, this.#state, this.#preview, this.#camera, this.#screen, this.#mute, this.#stop), this.#sharing);
    this.video.muted = true;
    this.#preview.onclick = actions.preview;
    this.#camera.onclick = () => actions.publish("camera");
    this.#screen.onclick = () => actions.publish("screen");
    this.#mute.onclick = actions.toggleMute;
    this.#stop.onclick = actions.stop;
    this.#cameras.onchange = () => actions.choose("camera", this.#cameras.value);
    this.#microphones.onchange = () => actions.choose("microphone", this.#microphones.value);
    this.#turn.onclick = () => actions.face(this.#facing === "user" ? "environment" : "user");
    this.#copy.onclick = () => {
      this.#link.select();
      navigator.clipboard.writeText(this.#link.value).then(() => this.say("The link is copied"), () => {});
    };
    this.show("idle", null);
  }

  /** @param {string} text */
  say(text) {
    setText(this.#state, text);
  }

  /** Disables the buttons, and says why. @param {string} reason */
  disable(reason) {
    this.#preview.disabled = this.#camera.disabled = this.#screen.disabled = true;
    this.say(reason);
  }

  /** @param {boolean} muted */
  set muted(muted) {
    this.#mute.setAttribute("aria-pressed", String(muted));
  }

  /** @param {"idle" | "preview" | "live"} mode @param {MediaStream | null} stream
   * @param {{ camera?: boolean, link?: string }} [about] camera: the stream is no screen; link: for viewers */
  show(mode, stream, { camera = true, link = "" } = {}) {
    this.#preview.hidden = mode !== "idle";
    this.#camera.hidden = mode === "live";
    this.#screen.hidden = mode === "live" || !navigator.mediaDevices?.getDisplayMedia; // phones have none
    this.#mute.hidden = this.#stop.hidden = this.video.hidden = mode === "idle";
    this.#devices.hidden = mode !== "preview";
    this.#sharing.hidden = link === "";
    this.#link.value = link;
    this.#level.hidden = !stream?.getAudioTracks().length;
    if (stream === this.video.srcObject) return;
    this.#stopLevel();
    this.#stopLevel = () => {};
    this.video.srcObject = stream;
    if (!stream) return;
    this.#facing = stream.getVideoTracks()[0].getSettings().facingMode ?? "";
    this.#turn.hidden = this.#facing === "";
    this.video.classList.toggle("mirror", camera && this.#facing !== "environment");
    this.video.play().catch(() => {}); // another stream has replaced it
    if (!this.#level.hidden) this.#stopLevel = followLevel(stream, (level) => { this.#level.value = this.#mute.ariaPressed === "true" ? 0 : level; });
  }

  /** Lists the devices. Browsers name them only once the page may use one. @param {MediaDeviceInfo[]} devices */
  offer(devices) {
    const tracks = /** @type {MediaStream | null} */ (this.video.srcObject)?.getTracks() ?? [];
    for (const [menu, kind] of /** @type {const} */ ([[this.#cameras, "video"], [this.#microphones, "audio"]])) {
      const used = tracks.find((track) => track.kind === kind)?.getSettings().deviceId;
      menu.replaceChildren(...devices.filter((d) => d.kind === `${kind}input`).map((d) => new Option(d.label, d.deviceId, false, d.deviceId === used)));
      menu.hidden = menu.length === 0;
    }
  }
}
