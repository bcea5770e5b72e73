export declare class LineCheck {
    #private;
    get running(): boolean;
    /** Whether the line was found to be full. Begins a check if there is no recent verdict. @param {number} now */
    suspect(now: number): boolean;
    /** Whether the line was recently found to have room. @param {number} now */
    cleared(now: number): boolean;
    /** Whether the check has waited long enough for its first byte. @param {number} now */
    overdue(now: number): boolean;
    /** @param {number} now @param {boolean} full */
    conclude(now: number, full: boolean): void;
    /** Ends a check without a verdict. */
    cancel(): void;
}
