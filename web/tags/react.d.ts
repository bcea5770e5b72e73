// Our elements in React's JSX: import type {} from "moqmesh/react".

import type { DetailedHTMLProps, HTMLAttributes } from "react";
import type { MoqPlayer } from "./player.js";
import type { MoqPublisher } from "./publisher.js";

type Props<E> = DetailedHTMLProps<HTMLAttributes<E>, E> & Strings<"src" | "also" | "token" | "certificate" | "websocket"> & { muted?: boolean };
type Strings<Name extends string> = Partial<Record<Name, string>>;

declare module "react" {
  namespace JSX {
    interface IntrinsicElements {
      "moq-player": Props<MoqPlayer> & Strings<"api" | "stream" | "poster" | "run" | "hls"> & {
        buffer?: number;
        volume?: number;
        controls?: "none";
        autoplay?: "none";
        mediasession?: "none";
        words?: Partial<MoqPlayer["words"]>;
      };
      "moq-publisher": Props<MoqPublisher> & Strings<"api" | "share" | "camera" | "microphone"> & {
        height?: number;
        source?: "camera" | "screen";
        facing?: "user" | "environment";
      };
    }
  }
}
