package ledger

import "time"

// Grain is how finely a sum is divided. An hour that has ended is folded into the sums of its day, and so is what is
// booked for it later. So a report reads the coarsest sums that answer it, and rolling up old hours only has to delete
// them. The numbers are stored.
type Grain int

// The grains.
const (
	Hourly       Grain = iota // by hour, account, stream, region and kind
	Daily                     // by day, and the same
	DailyAccount              // by day, account and kind
)

// Query asks for the usage in [From, To).
type Query struct {
	Scope    string
	All      bool // that of all accounts, whatever Scope is
	From, To time.Time
	// Sums are by account and kind, and also by what is set here.
	Streams, Regions bool
	Period           int64 // Hour or Day; 0 = none
}

// Row is one sum of a report. Of its entry, only what the query divides by is set.
type Row struct {
	Entry
	Counts
}

// Report answers a Query.
type Report struct {
	Rows []Row // ordered by account, stream, region, start and kind
	// Rounded is set if From and To, in milliseconds, differ from those of the query in a way that matters.
	Rounded  bool
	From, To int64
	// KeptFrom is the day of the oldest usage in the store; 0 = there is none.
	KeptFrom int64
	// HoursFrom is the time before which hours have been rolled up into days.
	HoursFrom int64
}

// Span selects the sums of a grain that begin in [From, To).
type Span struct {
	Grain    Grain
	From, To int64
}

// Plan is how a query is answered from sums.
type Plan struct {
	From, To int64 // the bounds of the query, rounded
	Spans    []Span
	// Edges are the hours or days that a bound of the query divides. Rounding matters only if they have usage.
	Edges []Span
}

// present is how long ago a time may be that a caller means as now.
const present = time.Minute

// PlanOf rounds the bounds of a query to whole hours, or before hoursFrom to whole days. An hour counts for the period
// in which it ends, so that consecutive periods have no byte in common; the present hour counts for every period
// that reaches the present.
func PlanOf(q Query, now time.Time, hoursFrom int64) (p Plan) {
	edge := func(at int64) Span {
		if at < hoursFrom {
			return Span{Daily, Floor(at, Day), Floor(at, Day) + Day}
		}
		return Span{Hourly, Floor(at, Hour), Floor(at, Hour) + Hour}
	}
	from, to := q.From.UnixMilli(), q.To.UnixMilli()
	first, last := edge(from), edge(to)
	p.From, p.To = first.From, last.From
	if from != first.From {
		p.Edges = append(p.Edges, first)
	}
	if to != last.From && to < now.UnixMilli() {
		p.Edges = append(p.Edges, last)
	}
	if to != last.From && last.To > now.UnixMilli() && q.To.After(now.Add(-present)) {
		p.To = last.To
	}
	p.Spans = spans(q, p.From, p.To, hoursFrom)
	return p
}

// spans covers [from, to) with days as far as possible, and the rest with hours.
func spans(q Query, from, to, hoursFrom int64) (all []Span) {
	add := func(s Span) {
		if s.From < s.To {
			all = append(all, s)
		}
	}
	days := Span{DailyAccount, Floor(from+Day-1, Day), Floor(to, Day)}
	if q.Streams || q.Regions {
		days.Grain = Daily
	}
	if q.Period == Hour {
		days.To = min(days.To, hoursFrom)
	}
	if days.From >= days.To {
		add(Span{Hourly, from, to})
		return all
	}
	add(Span{Hourly, from, days.From})
	add(days)
	add(Span{Hourly, days.To, to})
	return all
}

// WithUnfolded adds to spans of days the hours that those lack: the ones from foldedUntil on.
func WithUnfolded(spans []Span, foldedUntil int64) []Span {
	for _, s := range spans {
		if s.Grain != Hourly && s.To > foldedUntil {
			spans = append(spans, Span{Hourly, max(s.From, foldedUntil), s.To})
		}
	}
	return spans
}

// LinkDay is what a link carried on one day for one account; Scope "" = for none in particular.
type LinkDay struct {
	Day            int64  // its start, in Unix milliseconds
	Node, Peer     string // the relay that dialled, and the other one
	Scope          string
	Sent, Received int64 // by Node, in bytes
}
