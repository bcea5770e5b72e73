// Holds the page's audio session at "play-and-record" while anything captures. The W3C's Audio Session ends microphone tracks
// under the type "playback", which a player sets if it finds "auto".

const CAPTURING = "play-and-record";

const holders = /** @type {Set<object>} */ (new Set());
let before = "auto";

/** Only Safari has one. */
const audioSession = () => /** @type {{ audioSession?: { type: string } }} */ (navigator).audioSession;

/** @param {object} holder */
export function holdAudioSession(holder) {
  const session = audioSession();
  if (!session) return;
  if (holders.size === 0) before = session.type;
  holders.add(holder);
  session.type = CAPTURING;
}

/** The last holder restores the type, unless the page has set another. @param {object} holder */
export function releaseAudioSession(holder) {
  const session = audioSession();
  if (holders.delete(holder) && holders.size === 0 && session?.type === CAPTURING) session.type = before;
}
