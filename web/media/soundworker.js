// Runs a SoundDecoder off the page's main thread. The first message brings the port to the speaker; each later one names a method.

import { SoundDecoder } from "./sounddecoder.js";

onmessage = ({ ports: [speaker] }) => {
  const decoder = new SoundDecoder(speaker, (pts) => postMessage(pts));
  onmessage = ({ data: [method, argument] }) => decoder[method](argument);
};
postMessage(null); // the page waits for this
