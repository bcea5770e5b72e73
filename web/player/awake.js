// Keeps the screen on while video plays, as browsers do for their own video element.

export class Awake {
  #lock = /** @type {Promise<WakeLockSentinel | null> | null} */ (null);

  /** The browser takes the lock away from a hidden page, so it is wanted only while the page is visible.
   * @param {boolean} wanted */
  set wanted(wanted) {
    if (wanted) {
      this.#lock ??= navigator.wakeLock?.request("screen").catch(() => null) ?? null; // a low battery is a reason to refuse
      return;
    }
    this.#lock?.then((lock) => lock?.release());
    this.#lock = null;
  }
}
