// Package route decides over which route a relay pulls each broadcast, and which route it
// announces to each peer. It is the core of a mesh: state and rules, without a clock, a
// lock, a goroutine or a socket.
//
// Start from [Table]. Sessions report what their peers announce ([Table.Learn],
// [Table.Withdraw], [Table.Lose]), what they know about the connection ([Table.SetLink])
// and who pulls what ([Table.Carry], [Table.View], [Table.Feed]). The table answers where to pull from
// ([Table.Serving]), what to announce to a reader ([Table.Offer]), whether one can be served
// ([Table.Usable], [Table.Source]), and why ([Table.Explain]). Each call returns the
// names for which an answer may have changed.
//
// # Routes
//
// An announcement carries the ids of the relays that it passed, starting at the publisher, and
// two prices: warm, for one more subscription as the mesh is now, and cold, if nothing is cached
// anywhere. The receiver adds the price of its own link to both. The first hop identifies the
// publisher; if it is unknown, an id of the connection replaces it.
//
// A hop list that contains our own id, or one id twice, is a loop. Loops and lists longer than
// Config.MaxHops are refused: the peer then has no route.
//
// Our relays also exchange [Metrics].
//
// # Rules
//
// Only the routes that are most likely to deliver take part: the connection is up; then the route is suspect or slow;
// then a relay on it is leaving; then it is down; then the peer does not answer requests; then it leads through a peer
// whose source we are; then the connection is lost. Among equals, a list of known hops comes first. After that:
//
//  1. Choose the publisher by its own price. Of standbys with one price, take the one that works (feasible.go).
//  2. Our height is the cheapest cold cost to that publisher, then the send price (sendprice.go), then a hash (height.go).
//  3. Pull only from a lower neighbour (feasible.go).
//  4. Among those, take the lowest marginal cost, without our own share in a discount (marginal.go). Ties go to the
//     lower cold cost, the cheaper last link if we have a send price, this process, fewer hops, the lower hash and the
//     later announcement (order.go).
//  5. A second route is one that its neighbour uses anyway (protect.go).
//
// docs/internals/routing-rules.md says why routes then come to rest and form no loop, and what applies without metrics.
// property_test.go checks that on random meshes. README.md says what each damper is for.
//
// A relay that has a subscription, or had one within 5s, offers its serving route at warm 0. Whether that discount
// counts is decided by the relay that chooses.
//
// # Plans
//
// A [Plan] gives a name its own prices: 1 for the link to the parent in a tree, and a detour on top of the usual price for
// every other link. The rules then choose the tree while it is healthy.
//
// # Fallbacks
//
// The peer that we pull a name from is offered our best alternative, at its real price and without delay, and is never
// served from the serving route. Suppose A pulls from B, B loses its source and takes A's fallback, and A is offered B's
// fallback: both hop lists look valid, but no data flows. So routes through a peer that pulls from us (see Feed) are
// used last, unless its metrics say that it has moved to the route that it offers.
//
// # Readers
//
// New names, ends, other publishers and lower prices are announced immediately. Another hop list or a higher price
// is announced after 300ms, and what comes and goes in between is not announced at all. A hop list
// that is also more expensive takes 20ms, so that the end of a broadcast spreads quickly. Clients
// are told another route to the same publisher after 2s, unless it is cheaper, because relays try
// several routes while a broadcast ends. A neighbour counts as a relay if it is a cluster peer, or
// has announced broadcasts of others. A hop list without room for our own hop is not announced; a
// more expensive one with room is.
//
// # Ends
//
// A name that a relay withdraws is removed immediately, and other routes through that relay are
// hidden for 2s, except a source that reaches the relay by other hops than the withdrawn route.
// If the link has metrics and stays healthy, they stay hidden until the relay announces the name again, for up to
// 10min. So does a route that leads through such a neighbour by other hops than the neighbour itself announces.
// After the last route has ended, longer or more expensive ones to the same
// publisher are held down for 2s: other relays still announce what they had from us. The routes of
// a lost connection can linger, see Config.
//
// # Silence
//
// A peer that announces a name but does not answer requests for it is avoided: for 30s its route
// is used only if there is no other, then for twice as long each time that it fails again, up to
// 1h. An answer ends this, and so does the same time without a failure.
//
// A route that delivers too slowly ([Table.TooSlow]) is avoided for the same times, unless the others
// are no faster.
//
// # Failover
//
// A link that is suspect or down ([Link.Health]), or has no room for a name ([Link.Capacity]), adds
// a surcharge to the route and ends its discount. That is announced immediately, and relays further
// down read the trouble from the price. Another publisher takes over only from a route that has been
// down for 700ms.
//
// A protected name ([Table.Protect]) is also pulled over the best route to the same publisher that
// shares no relay with the serving one, except the first.
//
// # Limits
//
// A table does not limit the number of routes: a session limits the announcements of its peer,
// and each takes about 130 bytes here. Everything else that is remembered for a name is limited
// (64 withdrawals, 16 silent neighbours) and expires. A call takes time proportional to
// the routes of the name, or to the names of the connection; a change of health, to the carried names;
// a change of a cluster peer's price, or of our send price, to all names.
// Config.Batch spreads that over several calls.
package route
