package peering

import (
	"fmt"

	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite07"
)

// Flags of encoded metrics. The format is the same in both protocols, see docs/reference/protocols.md.
const (
	flagFallback = 1 << iota
	flagPartial
	flagWorking
	flagCheapest
	flagViewed
	flagPays
	flagSendPrice
	flagBegan
	flagIdentity
	flagMinted
)

// EncodeMetrics returns the metrics of an offer with its cold cost, or nil if it has none.
func EncodeMetrics(c route.Choice) []byte {
	m := c.Metrics
	if m == nil {
		return nil
	}
	flags := flagIf(m.Fallback, flagFallback) | flagIf(m.Partial, flagPartial) | flagIf(m.Working, flagWorking) |
		flagIf(m.Cheapest != nil, flagCheapest) | flagIf(m.Viewed, flagViewed) |
		flagIf(m.Pays.Set, flagPays) | flagIf(m.SendPrice.Set, flagSendPrice) | flagIf(m.Began > 0, flagBegan)
	flags |= flagIf(m.Identity != nil, flagIdentity) | flagIf(m.Identity != nil && m.Identity.Minted, flagMinted)
	numbers := []uint64{flags, c.Cold, m.Price, m.Marginal, uint64(m.Unshared), m.Height, uint64(m.Free)}
	if m.Cheapest != nil {
		numbers = append(append(numbers, uint64(len(m.Cheapest))), route.NarrowHops(m.Cheapest)...)
	}
	if m.Pays.Set {
		numbers = append(numbers, m.Pays.Cost)
	}
	if m.SendPrice.Set {
		numbers = append(numbers, m.SendPrice.Cost)
	}
	if m.Began > 0 {
		numbers = append(numbers, uint64(m.Began))
	}
	var b []byte
	for _, n := range numbers {
		b = wire.AppendVarint(b, min(n, wire.MaxVarint))
	}
	if id := m.Identity; id != nil {
		b = wire.QUIC.AppendString(wire.AppendVarint(b, min(id.Epoch, wire.MaxVarint)), id.Text)
	}
	return b
}

func flagIf(set bool, flag uint64) uint64 {
	if set {
		return flag
	}
	return 0
}

// withMetrics adds encoded metrics, which can be empty, to a route. Unknown flags and further bytes are left to later
// releases.
func withMetrics(to route.Route, encoded []byte) (route.Route, error) {
	if len(encoded) == 0 {
		return to, nil
	}
	r := wire.NewReader(wire.QUIC, encoded)
	hopCount := func() int { return int(min(r.Varint(), 2*moq.MaxHops)) }
	flags, cold := r.Varint(), r.Varint()
	m := &route.Metrics{
		Fallback: flags&flagFallback != 0, Viewed: flags&flagViewed != 0,
		Partial: flags&flagPartial != 0, Working: flags&flagWorking != 0,
		Price: r.Varint(), Marginal: r.Varint(), Unshared: hopCount(), Height: r.Varint(), Free: hopCount(),
	}
	if flags&flagCheapest != 0 {
		m.Cheapest = make([]uint64, r.Count(moq.MaxHops))
		for i := range m.Cheapest {
			m.Cheapest[i] = r.Varint()
		}
	}
	if flags&flagPays != 0 {
		m.Pays = route.PriceOf(r.Varint())
	}
	if flags&flagSendPrice != 0 {
		m.SendPrice = route.PriceOf(r.Varint())
	}
	if flags&flagBegan != 0 {
		m.Began = int64(r.Varint())
	}
	if flags&flagIdentity != 0 {
		if id := (route.Identity{Epoch: r.Varint(), Text: r.String(lite07.MaxIdentity), Minted: flags&flagMinted != 0}); id.Text != "" {
			m.Identity = &id
		}
	}
	if err := r.Err(); err != nil {
		return to, fmt.Errorf("route metrics: %w", err)
	}
	to.Cold, to.Metrics = cold, m
	return to, nil
}

// Route is withMetrics for what the peer has sent, if we have asked. Malformed metrics end the session.
func (p *Peer) Route(r route.Route, metrics []byte) route.Route {
	if !p.Config.Setup.Metrics {
		return r
	}
	r, err := withMetrics(r, metrics)
	if err != nil {
		p.Fail(Violated("%w", err))
	}
	return r
}
