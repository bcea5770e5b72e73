// The way of the demo's film through the mesh, and the pauses that its viewer sees.

/** @typedef {{ id: string, region: string, edge: boolean, transit?: boolean, viewer?: boolean, up: boolean, from?: string }} Relay */
/** @typedef {{ from: string, to: string, spare: boolean, cut: boolean, up: boolean, cents?: number }} Link */
/** @typedef {{ between: string[], cents: number, min: number, max: number }} Price */
/** @typedef {{ relays: Relay[], links: Link[], price?: Price }} Mesh */

/** The stations from the publisher to the viewer of a relay. It begins later if the way is broken.
 * @param {Relay[]} relays @param {string} watched id of the viewer's relay; "" = none
 * @param {string} viewer the last station @returns {string[]} */
export function routeTo(relays, watched, viewer = "you") {
  const route = [viewer];
  for (let id = watched; id !== "" && !route.includes(id);) {
    const relay = relays.find((r) => r.id === id);
    if (id !== "publisher" && !relay?.up) break;
    route.unshift(id);
    id = relay?.from ?? "";
  }
  return route;
}

/** The longest time between two pictures. */
export class Pauses {
  #frames = 0;
  #since = /** @type {number | null} */ (null); // of the last picture; null = none counts
  /** In milliseconds, the pause that goes on included. */
  longest = 0;

  /** @param {number} now @param {number} frames shown so far */
  take(now, frames) {
    if (this.#since !== null) this.longest = Math.max(this.longest, now - this.#since);
    if (frames !== this.#frames) this.#since = now;
    this.#frames = frames;
  }

  /** Counts nothing until the next picture: a hidden page draws none. */
  skip() {
    this.#since = null;
  }
}
