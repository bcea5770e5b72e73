// The types of moqmesh/publisher: those of its comments, and the element's tag, which comments cannot declare.

import type { MoqPublisher } from "../types/moq-publisher.js";

export * from "../types/moq-publisher.js";

declare global {
  interface HTMLElementTagNameMap {
    "moq-publisher": MoqPublisher;
  }
}
