// Plays query.url with hls.js, and reports to query.reports as docs/reference/diagnosis.md says. window.state() says how far it is.

import Hls from "hls.js";
import { query } from "../../../test/js/query.mjs";
import { report } from "../hlsreport.mjs";

const eventTargets = [{ url: query.reports, events: ["ps", "e", "t", "bc"], interval: 10 }];
const cmcd = query.reports ? { version: 2, sessionId: query.sid, includeKeys: [], eventTargets } : undefined;
const hls = new Hls({ maxLiveSyncPlaybackRate: Number(query.rate ?? 1), cmcd });
const { video, note } = report(() => hls.playingDate);
hls.on(Hls.Events.ERROR, (_, { fatal, details }) => note(details, fatal));
hls.on(Hls.Events.FRAG_LOADED, (_, { part }) => part && window.parts++);
Object.assign(window, { hls });
hls.attachMedia(video);
hls.loadSource(query.url);
