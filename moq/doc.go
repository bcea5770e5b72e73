// Package moq is the data model of relays and clients: an [Origin] has broadcasts by path, a
// [Broadcast] has tracks, a [Track] is a sequence of groups, and a [Group] is an append-only
// sequence of frames. A group that is published over MoQ Transport arrives as objects ([Object]) in subgroups and
// datagrams. Readers get either those, or frames that are merged from them; docs/internals/architecture.md has the design.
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
// removed when the owner calls [Cache.Advance], and writers of objects bring a [Clock]. All types are safe for concurrent use, and only
// methods that take a context block.
//
// # Lock order
//
// A goroutine that holds one of these locks takes only those further down:
//
//	Origin.moving    held while broadcasts follow their routes, so that they do so in order
//	sharing.mu       held while a shared cache sheds groups
//	Broadcast.mu     the sources and the set of tracks
//	Track.mu         groups, readers and feeds; never two tracks at once
//	Subscription.mu  one reader's cursor
//	batch.mu, listing.mu, advances.mu, Cache.mu
//
// Origin.mu guards routes and names. It is taken after Origin.moving and is never held together with the others: what a
// change of route does to a broadcast is queued in Origin.moves. A [Source] is called with no lock but Origin.moving.
// The exception is its optional method Below, which is called with Origin.mu and must take no lock.
//
// arrivals.measuring is taken before all of these, and a [Connection] is called with no other lock.
package moq
