package web

import (
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/accountuse"
	kinds "github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

var homePage = newDashboard("home")

const (
	shownCards = 20
	shownIdle  = 5 // while no stream is live
)

// homeView is the data of the first page.
type homeView struct {
	dashboard
	streamList
	Idle  []accountuse.Listed
	Fleet *operatorView // nil = there is no fleet file, or the reader is an account
	Today string        // what traffic has cost; "" = unknown
}

func (o *operator) showHome(w http.ResponseWriter, r *http.Request) {
	if query := r.URL.Query(); !o.forAccounts() && (query.Has("of") || query.Has("after")) { // these search for tokens
		w.Header().Set("Location", "operator/relays?"+query.Encode())
		w.WriteHeader(http.StatusFound)
		return
	}
	v := homeView{dashboard: o.dashboard(r, homePage, "")}
	v.streamList = o.findStreams(r, &v.dashboard, o.root, accountuse.StreamSearch{Limit: shownCards})
	if !v.Failed && v.List.Live == 0 && v.Search.Text == "" {
		if idle, err := o.live.FindStreams(r.Context(), accountuse.StreamSearch{Idle: true, Limit: shownIdle}); err == nil {
			v.Idle = idle.Rows
		}
	}
	if !o.forAccounts() {
		o.addFleet(r, &v)
	}
	homePage.withImagesFrom(v.Images).serve(w, v)
}

func (o *operator) addFleet(r *http.Request, v *homeView) {
	state, ok := o.fleetView(r, v.frame)
	if !ok {
		return
	}
	state.First, v.Fleet = true, &state
	if prices, ok := o.desk.(costDesk); ok && state.Currency != "" && !v.Failed {
		if past, err := prices.Costs(r.Context(), costDays); err == nil {
			v.Today = costTableOf(state.Overview, past, nil).Total.Day(0)
		}
	}
}

// Cards returns the streams to show.
func (v homeView) Cards() []accountuse.Listed { return slices.Concat(v.List.Rows, v.Idle) }

// FleetTroubled and StreamsTroubled report whether these need attention.
func (v homeView) FleetTroubled() bool   { return v.Fleet != nil && v.Fleet.NeedsAttention() }
func (v homeView) StreamsTroubled() bool { return v.List != nil && len(v.List.Troubled) > 0 }

// RelayNotices returns the notices about the relays of all regions.
func (v operatorView) RelayNotices() []notice {
	var all []fleet.NodeFull
	for _, r := range v.Regions {
		all = append(all, r.Nodes...)
	}
	return fullNotices(all)
}

// PlanWarnings returns those of the planned trees.
func (v operatorView) PlanWarnings() []string {
	if bill := v.Bill(); bill != nil {
		return bill.Warnings
	}
	return nil
}

// NeedsAttention reports whether the first page has a notice or an active alert to show.
func (v operatorView) NeedsAttention() bool {
	troubled := func(s fleet.Service) bool { return s.Status == fleet.Down || s.Warning != "" }
	notices := len(v.Reported()) + len(v.Refused) + len(v.Access) + len(v.Ongoing) + len(v.Unrecorded) + len(v.RelayNotices()) + len(v.PlanWarnings())
	return notices > 0 || v.Store != nil || v.CutOff || v.KeysRefused != "" || v.Webhook != nil && v.Webhook.Reason != "" || slices.ContainsFunc(v.Services, troubled)
}

// toneOf returns the colour for the conditions whose codes begin with a prefix.
func (v operatorView) toneOf(prefix string) fleet.NodeStatus {
	tone := fleet.Up
	for _, c := range v.Conditions {
		if !strings.HasPrefix(string(c.Code), prefix) {
			continue
		}
		if c.Severity == fleet.Critical {
			return fleet.Down
		}
		tone = fleet.Partly
	}
	return tone
}

// diskView is a disk of a part.
type diskView struct {
	kinds.Disk
	Part string
	Used float64 // from 0 to 1
	Tone fleet.NodeStatus
}

// FullestDisk returns nil if no part has reported a disk.
func (v operatorView) FullestDisk() (fullest *diskView) {
	for _, r := range v.Readings {
		for _, d := range r.Disks {
			used := 1 - float64(d.Free)/float64(max(d.Size, d.Free, 1))
			if fullest == nil || used > fullest.Used {
				fullest = &diskView{d, r.Part(), used, v.toneOf("disk.")}
			}
		}
	}
	return fullest
}

func (d diskView) Percent() string { return percent(&d.Used) }

// certificateView is the certificate of a part.
type certificateView struct {
	fleet.PartReading
	Left string
	Tone fleet.NodeStatus
}

// FirstCertificate returns the one that expires first; nil = no part has reported one.
func (v operatorView) FirstCertificate() (first *certificateView) {
	for _, r := range v.Readings {
		if r.CertificateEnd.IsZero() || first != nil && !r.CertificateEnd.Before(first.CertificateEnd) {
			continue
		}
		first = &certificateView{r, "Expired", v.toneOf("certificate.")}
		if left := r.CertificateEnd.Sub(v.At); left > 0 {
			first.Left = span(int(left/time.Second)) + " left"
		}
	}
	return first
}

// HourlyCost is that of all traffic at the present rates.
func (v operatorView) HourlyCost() string { return v.CostPerHour().In(v.Currency + " an hour") }
