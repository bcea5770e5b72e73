package route

// Route is an announcement as received from a peer.
type Route struct {
	// Hops are the relays on the way, starting at the publisher, including the neighbour's own id
	// if the protocol carries or implies it (0 if it is withheld). Empty for broadcasts of this
	// process. The table copies it.
	Hops []uint64
	// Warm is the price of one more subscription, Cold the price if nothing is cached anywhere.
	// Neither includes our own link price. Values above MaxCost count as MaxCost.
	Warm, Cold uint64
	// Metrics is nil if the peer sends none. Otherwise Cold counts even on a link with one price. The table copies it.
	Metrics *Metrics
}

// Reader is a peer that is told routes, or served.
type Reader struct {
	// ID is its hop id or the one assigned to its connection. It cannot use routes through itself.
	// 0 = it is on no route.
	ID uint64
	// MaxHops is the longest list that it is told, our own hop included; 0 = Config.MaxHops, which
	// is always the upper limit.
	MaxHops int
	// Upstream: it gets only what is published at this relay, and nothing that other relays forward.
	Upstream bool
	// Metrics: offers to it have them.
	Metrics bool
}

// Choice is a chosen route.
type Choice struct {
	Peer Peer
	// Hops is the announced list, with the link's stamp for a missing publisher and without our own
	// hop. It is shared and must not be changed.
	Hops []uint64
	// Warm and Cold include our link price. Warm is 0 if the serving route is offered while the
	// name is carried.
	Warm, Cold uint64
	// Lingering: the connection is lost and may return. Nothing can be pulled for now.
	Lingering bool
	// Reason is the rule that decided.
	Reason Reason
	// Metrics is set in offers to readers that take them.
	Metrics *Metrics
}

// Publisher identifies the content: a subscription can move between routes with the same publisher
// other than 0. 0 = published in this process.
func (c Choice) Publisher() uint64 {
	if len(c.Hops) == 0 {
		return 0
	}
	return c.Hops[0]
}

// Change is a name for which an answer may have changed.
type Change struct {
	Name string
	// Serving: Table.Serving now returns another peer or hop list, or none, or the first. Offers
	// may have changed in any case.
	Serving bool
}

// Reason is the rule that decided between two routes.
type Reason uint8

// The rules.
const (
	Only           Reason = iota // there is no other route
	Present                      // the other peer has gone or is leaving
	Identified                   // the other hop list contains an unknown hop
	Cheaper                      // lower marginal cost, or equal and lower cold cost, or a hub's cheaper last link
	Here                         // published in this process
	Shorter                      // fewer hops
	Tie                          // lower hash of name and neighbour; without metrics, of name and hop list
	Newest                       // announced last
	Guarded                      // the other route's discount does not count, since its neighbour is not lower than we are
	Dwelling                     // the better route has to wait until the last change has settled
	Held                         // readers are told the previous route for a moment
	Instead                      // the serving route cannot be used by this reader
	Unusable                     // it cannot serve, see its state
	PublisherPrice               // its publisher has the lower price, or is the standby that works
	Room                         // both routes are full, and the other's last link has too little room
)

var reasons = [...]string{
	Only: "only", Present: "present", Identified: "identified", Cheaper: "cheaper", Here: "local",
	Shorter: "shorter", Tie: "tie", Newest: "newest", Guarded: "guarded", Dwelling: "dwelling", Held: "held",
	Instead: "instead", Unusable: "unusable", PublisherPrice: "publisher", Room: "room",
}

// String is the word shown to operators.
func (r Reason) String() string { return reasons[r] }
