package ietf

import (
	"cmp"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
	"github.com/moqmesh/moqmesh/moq/session/internal/properties"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// timeoutProperties are the publisher's delivery timeouts.
var timeoutProperties = [...]uint64{moqt.PropertyDeliveryTimeout, moqt.PropertySubgroupDeliveryTimeout}

// timeouts are the delivery timeouts of a subscription. moq.Unlimited stands for none.
type timeouts struct {
	v      moqt.Version
	viewer time.Duration                         // the shorter of the subscriber's
	track  [len(timeoutProperties)]time.Duration // from the track's properties
}

// applyTimeouts gives the delivery the timeouts of both sides.
func (u *subscription) applyTimeouts() {
	p := u.m.Params
	t := timeouts{v: u.s.v, viewer: min(orNone(p.DeliveryTimeout.V), orNone(p.SubgroupDeliveryTimeout.V))}
	ps, _ := u.s.published(u.v.Track())
	for i, id := range timeoutProperties {
		n, _ := properties.Number(ps, id, t.v)
		t.track[i] = orNone(millis(n))
	}
	if t.of(nil) == moq.Unlimited {
		u.v.SetTimeout(nil, nil)
	} else {
		u.v.SetTimeout(ingress.Clock{}, t.of)
	}
}

// orNone decodes a timeout, where 0 means none.
func orNone(d time.Duration) time.Duration { return cmp.Or(d, moq.Unlimited) }

// of returns the timeout of a subgroup with this first object, which can be nil. From draft 19 on, the object can
// override the track's timeouts. Here it can only lengthen them, since older publishers send timestamps with these ids.
func (t timeouts) of(first *moq.Object) time.Duration {
	var ps moqt.Properties
	if first != nil {
		ps = properties.Decode(first.Properties, t.v)
	}
	shortest := t.viewer
	for i, timeout := range t.track {
		if n, found := properties.Number(ps, timeoutProperties[i], t.v); found {
			timeout = max(timeout, orNone(millis(n)))
		}
		shortest = min(shortest, timeout)
	}
	return shortest
}
