export declare class Awake {
    #private;
    /** The browser takes the lock away from a hidden page, so it is wanted only while the page is visible.
     * @param {boolean} wanted */
    set wanted(wanted: boolean);
}
