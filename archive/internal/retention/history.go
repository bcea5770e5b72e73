package retention

import (
	"cmp"
	"math"
	"slices"
	"time"
)

const (
	// ClockTolerance is the sum of jumps and downtime that is not held, so that a reboot raises no alert.
	ClockTolerance = 10 * time.Minute
	// maxValues bounds a window. Beyond it a value is held longer than it has to be.
	maxValues = 16
	unlimited = math.MaxInt64
)

// History remembers the limits and the clock during the hold, and is stored as JSON. The zero value is that of an empty archive,
// whose first limits are lasting at once.
type History struct {
	Uptime   time.Duration      `json:"uptime_ns"` // of all processes together
	All      windows            `json:"all"`
	Account  windows            `json:"account"`
	Accounts map[string]windows `json:"accounts,omitempty"`
	MinFree  window             `json:"min_free"` // negated, because less is more lenient
	Ahead    window             `json:"ahead"`    // the time of day less Uptime, in seconds
	Behind   window             `json:"behind"`   // the same, negated
}

// Unknown returns the history of recordings whose earlier limits are not known. It holds every limit.
func Unknown() History {
	var h History
	h.Observe(0, 0, Policy{})
	h.Ahead, h.Behind = nil, nil
	return h
}

// Observe notes the time of day and the policy, after the archive has run for elapsed since the last call. The terms are valid
// until the next call.
func (h *History) Observe(now int64, elapsed time.Duration, p Policy) Terms {
	h.Uptime += elapsed
	o := observer{uptime: h.Uptime, hold: p.Hold}
	t := Terms{Current: p, Now: now, Earliest: now, Latest: now, history: h}
	t.Lasting.Accounts = h.observeAccounts(&o, p)
	t.Lasting.Account = o.limits(&h.Account, p.Account)
	t.Lasting.Limits = o.limits(&h.All, p.Limits)
	t.Lasting.MinFree = -o.limit(&h.MinFree, -p.reclaimed())

	offset, tolerance := (now-h.Uptime.Milliseconds())/1000, int64(ClockTolerance.Seconds())
	if forward := offset + o.highest(&h.Behind, -offset); forward > tolerance {
		t.Earliest -= 1000 * forward
		o.await(h.Behind)
	}
	if back := o.highest(&h.Ahead, offset) - offset; back > tolerance {
		t.Latest += 1000 * back
	}
	t.Wait = o.wait
	return t
}

// observeAccounts returns the lasting limits of the accounts that have their own, or had during the hold.
func (h *History) observeAccounts(o *observer, p Policy) map[string]Limits {
	if h.Accounts == nil {
		h.Accounts = make(map[string]windows)
	}
	for account := range p.Accounts {
		if _, ok := h.Accounts[account]; !ok {
			h.Accounts[account] = windows{slices.Clone(h.Account.Age), slices.Clone(h.Account.Bytes)}
		}
	}
	lasting := make(map[string]Limits, len(h.Accounts))
	for account, w := range h.Accounts {
		lasting[account] = o.limits(&w, p.of(account))
		h.Accounts[account] = w
		if _, own := p.Accounts[account]; !own && lasting[account] == p.Account {
			delete(h.Accounts, account)
		}
	}
	return lasting
}

// window is the queue of a sliding maximum: its values fall, and the last one is in force.
type window []value

type value struct {
	Value int64         `json:"value"`
	Until time.Duration `json:"until_ns"` // the uptime at which it was last in force
}

// windows is the history of [Limits].
type windows struct {
	Age   window `json:"age_ns"`
	Bytes window `json:"bytes"`
}

// observer adds the values of one moment to windows.
type observer struct{ uptime, hold, wait time.Duration }

// highest puts v in force, and returns the highest value during the hold.
func (o *observer) highest(w *window, v int64) int64 {
	values := *w
	if n := len(values); n > 0 {
		values[n-1].Until = o.uptime
	}
	values = slices.DeleteFunc(values, func(old value) bool { return old.Value <= v || o.uptime-old.Until >= o.hold })
	if len(values) >= maxValues {
		values = values[:maxValues-1]
		values[maxValues-2].Until = o.uptime
	}
	*w = append(values, value{v, o.uptime})
	return (*w)[0].Value
}

// await notes when the highest value of a window ends.
func (o *observer) await(w window) {
	if left := o.hold - (o.uptime - w[0].Until); len(w) > 1 && (o.wait == 0 || left < o.wait) {
		o.wait = left
	}
}

// limit is highest for a value whose end the operator is warned of.
func (o *observer) limit(w *window, v int64) int64 {
	v = o.highest(w, v)
	o.await(*w)
	return v
}

func (o *observer) limits(w *windows, l Limits) Limits {
	lenient := func(w *window, v int64) int64 {
		if v = o.limit(w, cmp.Or(max(v, 0), unlimited)); v == unlimited {
			return 0
		}
		return v
	}
	return Limits{time.Duration(lenient(&w.Age, int64(l.Age))), lenient(&w.Bytes, l.Bytes)}
}
