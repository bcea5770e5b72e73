// The types of moqmesh/player: those of its comments, and the element's tag, which comments cannot declare.

import type { MoqPlayer } from "../types/moq-player.js";

export * from "../types/moq-player.js";

declare global {
  interface HTMLElementTagNameMap {
    "moq-player": MoqPlayer;
  }
}
