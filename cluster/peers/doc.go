// Package peers contains the rules for connecting relays: how a peer is written, which spellings mean the same relay,
// which of several settings apply, discovery by gossip, backoff, and costs based on measurements.
//
// Start from [Parse] and [ParseList], which return an [Entry] for what an operator or a peer list contains; [Set],
// which turns the lists of several owners into the required [Action]; and [Adverts], which tracks the announcements of
// relays.
//
// The package opens no socket, reads no clock and starts no goroutine: the caller passes time and random numbers. Its
// types are not safe for concurrent use. No error or String method reveals a token.
package peers
