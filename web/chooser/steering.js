// When the order of the API's list counts for more than a shorter round trip. Times are those of handshakes, in milliseconds.

/** @typedef {{ url: string, region?: string, tier?: number }} Relay tier: lower is cheaper; none = 0 */
/** @typedef {{ budget_ms?: number }} Steering how much longer the round trip to a cheaper relay may be */

/** Handshakes that differ by less take the same time. */
const SAME = 10;

/** A handshake takes at least this many round trips: one for QUIC or TCP, and one for the request. */
const ROUND_TRIPS = 2;

/** How much later than the nearest relay an earlier one of the list may answer, and still be chosen.
 * @param {Relay} relay @param {Relay} nearest @param {Steering} [steering] */
export function allowance(relay, nearest, steering) {
  const cheaper = (relay.tier ?? 0) < (nearest.tier ?? 0);
  return Math.max(SAME, cheaper ? ROUND_TRIPS * (steering?.budget_ms ?? 0) : 0);
}

/** Waits for the first relay of the list that answers within its allowance. Rejects if none answers.
 * @template {{ relay: Relay }} Answer
 * @param {Relay[]} relays @param {Promise<Answer>[]} answers one for each relay
 * @param {Steering | undefined} steering none = the first answer wins
 * @param {{ sleep(milliseconds: number): Promise<void> }} clock */
export async function preferred(relays, answers, steering, clock) {
  const nearest = await Promise.any(answers);
  const earlier = steering ? relays.slice(0, relays.indexOf(nearest.relay)) : [];
  const timely = earlier.map((relay, i) => Promise.race([answers[i].catch(() => {}), clock.sleep(allowance(relay, nearest.relay, steering))]));
  for (const waiting of timely) {
    const answer = await waiting;
    if (answer) return answer;
  }
  return nearest;
}
