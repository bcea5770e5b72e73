// Package moq is the data model of relays and clients: an [Origin] has broadcasts by path, a
// [Broadcast] has tracks, a [Track] is a sequence of groups, and a [Group] is an append-only
// sequence of frames.
//
// Writers ([TrackWriter], [GroupWriter]) append to one shared copy, which readers ([Subscription],
// [GroupReader]) read with a cursor. An additional viewer costs only a cursor, and a slow viewer
// affects nobody else: what it misses expires, and its cursor skips it.
//
// An origin by itself is a name space within one process. To connect it to a relay, use package
// client.
//
// Tracks from elsewhere are pulled on demand through a [Source]. The first subscriber opens the
// track, others share it, and [Demand] tells the source what all of them need.
//
// The package uses no sockets, clocks or goroutines. Groups that expire by wall-clock time are
// removed when the owner calls [Cache.Advance]. All types are safe for concurrent use, and only
// methods that take a context block.
package moq
