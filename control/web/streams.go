package web

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/accountuse"
	"github.com/moqmesh/moqmesh/control/internal/onair"
)

var (
	streamsPage = newPage("streams", "usage.css", "setup.css")
	streamPage  = newPageWith("stream", text("live.js")+text("copy.js"), "frame-src 'self'", "usage.css", "setup.css")
)

// streamsView is the data of the list of streams that are live or watched.
type streamsView struct {
	heading
	accounts
	OnAir   *accountuse.OnAir
	Missing string   // the id that was asked for, if there is no such stream
	Some    []Stream // of all, live or not
	Count   int      // of all
	Owners  *owners  // nil = the operator cannot create streams
	Regions []string // to choose from for a new stream
}

// owners are the accounts to choose from for a new stream.
type owners struct {
	Some  []*accountuse.Account
	Count int
}

// streamView is the data of the page of one stream.
type streamView struct {
	heading
	accounts
	Stream *accountuse.Audience
	Setup  *setupView // nil = none
	Period period
	Mapped bool
}

// period is how far the charts of a stream go back.
type period struct {
	Key, Title  string
	length, bar time.Duration
}

var periods = []period{
	{"2h", "2 hours", 2 * time.Hour, time.Minute},
	{"24h", "24 hours", onair.Minutes.Keep, 10 * time.Minute},
	{"31d", "31 days", onair.Hours.Keep, 6 * time.Hour},
}

func (streamView) Periods() []period { return periods }

// showStreams serves the list of streams, or one of them.
func (o *operator) showStreams(w http.ResponseWriter, r *http.Request) {
	var names accounts
	if o.maps != nil {
		names = o.maps.Accounts(r.Context())
	}
	id := strings.TrimSpace(r.FormValue("id"))
	if id != "" {
		s, err := o.usage.Audience(r.Context(), id)
		v := streamView{heading: o.heading(streamPage, "streams", err), accounts: names, Mapped: o.maps != nil}
		v.Period = periods[max(slices.IndexFunc(periods, func(p period) bool { return p.Key == r.FormValue("last") }), 0)]
		if err == nil && s != nil {
			v.At, v.Stream = s.At, s
			o.addSetup(r, &v)
		}
		if err != nil || s != nil {
			streamPage.serve(w, v)
			return
		}
	}
	all, err := o.usage.OnAir(r.Context())
	v := streamsView{heading: o.heading(streamsPage, "streams", err), accounts: names, Missing: id}
	if err == nil {
		v.At, v.OnAir = all.At, all
		o.addCreation(r, &v)
	}
	streamsPage.serve(w, v)
}

func (o *operator) addSetup(r *http.Request, v *streamView) {
	if o.setup == nil {
		return
	}
	s, err := o.setup.Setup(r.Context(), v.Stream.Stream)
	if v.Failed = err != nil; err == nil && s != nil {
		v.Setup = o.viewOf(r, s)
	}
}

// addCreation adds the streams that have been created, and the form for another.
func (o *operator) addCreation(r *http.Request, v *streamsView) {
	if o.setup == nil {
		return
	}
	if v.Some, v.Count = o.setup.SomeStreams(); !o.acts(r) {
		return
	}
	v.Regions = o.setup.OriginRegions()
	list, err := o.usage.AccountList(r.Context())
	if v.Failed = err != nil; err == nil {
		some, count := list.Find(accountuse.Search{Limit: shownAccounts})
		byScope := func(a, b *accountuse.Account) int { return strings.Compare(a.Scope, b.Scope) } // stable while the page updates
		v.Owners = &owners{slices.SortedFunc(slices.Values(some), byScope), count}
	}
}

// plot is a figure over time: the outline of bars, each as high as the figure was at most in its time.
type plot struct {
	Title, Top string // Top is the highest value; "" = there is nothing to draw
	Line       string // points, with one unit of x for each bar and y from 100 up to 0
	Bars       int
	From, To   time.Time
	TopAt      time.Time
}

// bars returns the period's points, combined into bars of equal length, the newest last.
func (v streamView) bars() []onair.Point {
	points, p := v.Stream.Minutes, v.Period
	if p.length > onair.Minutes.Keep {
		points = v.Stream.Hours
	}
	first := v.At.Truncate(p.bar).Add(p.bar - p.length)
	bars := make([]onair.Point, p.length/p.bar)
	for i := range bars {
		bars[i] = onair.Point{Start: first.Add(time.Duration(i) * p.bar)}
	}
	for _, point := range points {
		if i := int(point.Start.Sub(first) / p.bar); !point.Start.Before(first) && i < len(bars) {
			bars[i].Viewers, bars[i].Bitrate = max(bars[i].Viewers, point.Viewers), max(bars[i].Bitrate, point.Bitrate)
		}
	}
	return bars
}

// Rows are the bars that have a figure, the newest first: the charts as a table.
func (v streamView) Rows() []onair.Point {
	rows := slices.DeleteFunc(v.bars(), func(p onair.Point) bool { return p.Viewers == 0 && p.Bitrate == 0 })
	slices.Reverse(rows)
	return rows
}

// Plots are those of viewers and of the bitrate.
func (v streamView) Plots() []plot {
	bars := v.bars()
	draw := func(title string, of func(onair.Point) int64, write func(int64) string) plot {
		p, top := plot{Title: title, Bars: len(bars), From: bars[0].Start, To: v.At}, int64(0)
		for _, b := range bars {
			if of(b) > top {
				top, p.Top, p.TopAt = of(b), write(of(b)), b.Start
			}
		}
		line := []byte("0,100")
		for i, b := range bars {
			line = fmt.Appendf(line, " %d,%.1f %d,%.1[2]f", i, 100-100*float64(of(b))/float64(max(top, 1)), i+1)
		}
		p.Line = fmt.Sprintf("%s %d,100", line, len(bars))
		return p
	}
	return []plot{
		draw("Viewers", func(p onair.Point) int64 { return p.Viewers }, number),
		draw("Bitrate of the encoder", func(p onair.Point) int64 { return p.Bitrate }, bitrate),
	}
}
