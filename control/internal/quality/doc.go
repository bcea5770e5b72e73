// Package quality keeps the evidence about streams and their viewers, and answers from it with package diagnosis.
//
// A [Recorder] collects series in memory and saves them in short transactions. The store has a row for what one node has seen of
// a stream in one hour, and a row for each viewer of a stream. A viewer's row also has its verdict once that has settled, so that
// a [Reader] can count and filter a crowd without running the rule for each of them.
package quality

import "time"

// Keep is how long evidence is kept.
const Keep = 7 * 24 * time.Hour
