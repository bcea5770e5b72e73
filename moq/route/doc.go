// Package route decides over which route a relay pulls each broadcast, and which route it
// announces to each peer. It is the core of a mesh: state and rules, without a clock, a
// lock, a goroutine or a socket.
//
// Start from [Table]. Sessions report what their peers announce ([Table.Learn],
// [Table.Withdraw], [Table.Lose]), what they know about the connection ([Table.SetLink])
// and who pulls what ([Table.Carry], [Table.Feed]). The table answers where to pull from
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
// # Order
//
// The first of these rules that distinguishes two routes decides. All relays use the same rules,
// so that they agree.
//
//   - present: the connection is up; then the route is suspect or slow; then the peer is leaving;
//     then the route is down; then the peer does not answer requests; then the route leads through
//     a peer that pulls from us; then the connection is lost
//   - identified: all hops are known
//   - cheaper: the lower warm price, then the lower cold one
//   - local: published in this process
//   - shorter: fewer hops
//   - tie: the lower hash of name and hop list, among routes forwarded by relays
//   - newest: the later announcement
//
// # Discounts
//
// A relay that has a subscription, or had one within 5s, already pays for the data. It offers its
// serving route at warm 0, so that others pull from it and only one copy crosses an expensive
// link. While it carries a name, it leaves a working source only
//
//   - for a discounted route if the relay that announces it pays less, cold, than our best
//     alternative costs, or the same if that relay ranks below us by hash. With protocols that
//     carry one price, where 0 means discounted, all relays of the list have to rank below us.
//     Other routes are guarded, but never those of the publisher itself
//   - 2s after the last such change; twice as long for a return to a source left within 2min, up
//     to 1min. Until then the table is dwelling. Sources left within 2s do not count, because
//     relays that start to pull at the same time need a moment to settle
//
// The guard is needed because discounts do not add up. If a price is the sum of its links, a mesh
// settles without loops. But two relays that carry the same broadcast see each other at 0, and
// both would leave their sources for the other. The cold price is still a sum and works like a
// height: we follow a discount only downhill, so a loop would have to lead downhill all the way
// round.
//
// A lost source is replaced immediately, if possible by one that is not guarded.
//
// Relays by others follow every discount, and ours could keep them moving in a circle. So a name
// whose route changes 20 times without a minute of calm loses its discount for a minute.
//
// # Fallbacks
//
// The peer that we pull a name from is offered our best alternative, at its real price and
// without delay, and is never served from the serving route. An offer is not where our data comes
// from, and hop lists do not show the difference. Suppose A pulls from B, B loses its source and
// takes A's fallback, and A is offered B's fallback: both lists look valid, but no data flows.
// What a relay does know is who pulls from it (see Feed). Routes through such a peer are used
// last, and a source that becomes one is left immediately.
//
// property_test.go checks this with random meshes, cuts, restarts and price changes. Without Feed
// 1 mesh in 25 had a loop for longer than a second, some for minutes; with it 1 in 20,000 did, for
// 1.1s. All settled. If half of the relays follow every discount and give none, 3 in 20,000 were
// still changing after two minutes.
//
// # Readers
//
// New names, ends and lower prices are announced immediately. Another hop list or a higher price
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
// hidden for 2s. After the last route has ended, longer or more expensive ones to the same
// publisher are held down for 2s: other relays still announce what they had from us. The routes of
// a lost connection can linger, see Config.
//
// # Silence
//
// A peer that announces a name but does not answer requests for it is avoided: for 30s its route
// is used only if there is no other, then for twice as long each time that it fails again, up to
// 1h. An answer ends this, and so does the same time without a failure.
//
// A route that delivers too slowly ([Table.TooSlow]) is avoided for the same times.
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
// and each takes about 100 bytes here. Everything else that is remembered for a name is limited
// (64 withdrawals, 8 sources, 16 silent neighbours) and expires. A call takes time proportional to
// the routes of the name, or to the names of the connection; a change of health, to the carried names.
// Config.Batch spreads that over several calls.
package route
