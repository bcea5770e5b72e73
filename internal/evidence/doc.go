// Package evidence has what the parts of a fleet and the players measure about a stream, so that package diagnosis can say
// where a freeze began.
//
// Each observer on the way from the encoder to the screen keeps a [Series] of [Sample]s. All of them measure the same thing
// with a [StallMeter]: for how long a player in their place would have had no frame to show. An [Outbox] holds the series
// until they are uploaded.
//
// The package does no IO and reads no clock.
package evidence
