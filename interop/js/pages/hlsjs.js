// Plays query.url with hls.js. window.state() says how far it is.

import Hls from "hls.js";
import { query } from "../../../test/js/query.mjs";
import { report } from "../hlsreport.mjs";

const hls = new Hls({ maxLiveSyncPlaybackRate: Number(query.rate ?? 1) });
const { video, note } = report(() => hls.playingDate);
hls.on(Hls.Events.ERROR, (_, { fatal, details }) => note(details, fatal));
hls.on(Hls.Events.FRAG_LOADED, (_, { part }) => part && window.parts++);
Object.assign(window, { hls });
hls.attachMedia(video);
hls.loadSource(query.url);
