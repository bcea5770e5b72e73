/** @param {object} holder */
export declare function holdAudioSession(holder: object): void;
/** The last holder restores the type, unless the page has set another. @param {object} holder */
export declare function releaseAudioSession(holder: object): void;
