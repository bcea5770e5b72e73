export type Relay = {
    url: string;
    region?: string;
    tier?: number;
};
export type Steering = {
    budget_ms?: number;
};
/** How much later than the nearest relay an earlier one of the list may answer, and still be chosen.
 * @param {Relay} relay @param {Relay} nearest @param {Steering} [steering] */
export declare function allowance(relay: Relay, nearest: Relay, steering?: Steering): number;
/** Waits for the first relay of the list that answers within its allowance. Rejects if none answers.
 * @template {{ relay: Relay }} Answer
 * @param {Relay[]} relays @param {Promise<Answer>[]} answers one for each relay
 * @param {Steering | undefined} steering none = the first answer wins
 * @param {{ sleep(milliseconds: number): Promise<void> }} clock */
export declare function preferred<Answer extends {
    relay: Relay;
}>(relays: Relay[], answers: Promise<Answer>[], steering: Steering | undefined, clock: {
    sleep(milliseconds: number): Promise<void>;
}): Promise<Answer>;
