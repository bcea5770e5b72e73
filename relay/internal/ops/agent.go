package ops

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/cluster"
	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/service/selfcheck"
	"github.com/moqmesh/moqmesh/internal/source"
	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/relay/admin"
	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/relay/internal/sessions"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

// maxLiveID is the longest token id that is reported, in bytes.
const maxLiveID = 128

// State returns the state of the relay. Sessions count once they are authorised.
func (r *Relay) State() admin.State {
	s := admin.State{
		RelayID: strconv.FormatUint(r.Origin.ID(), 10), Node: r.node(), Trouble: r.trouble(), Version: conf.Build, Started: r.Started.UTC(),
		Publishers: map[string]int{}, Live: []string{}, Admission: r.Sessions.State().Admission,
		Links: r.linkCount(), Refuses: r.refuses(), Peers: r.peerLinks(), Boundaries: true,
		Shortages: r.Accounts.Shortages(time.Now()), Trees: r.asksAPI(),
	}
	s.Health = (&selfcheck.Check{Credentials: r.ownCredentials}).Report(time.Now())
	if store := cmp.Or(r.Certs, r.WebCerts); store != nil {
		s.CertNames = store.Names()
	}
	if cert, ok := r.certificate(); ok {
		s.CertSHA256, s.Certificate = cert.SHA256, cert.Trouble(time.Now())
	}
	for _, e := range r.Sessions.List() {
		st := e.Status()
		if st.Engine == nil {
			continue
		}
		s.Sessions++
		if st.Kind == sessionlog.Viewer {
			s.Viewers++
		}
		if st.Engine.Offers() > 0 && !st.Grant.Peer {
			s.Publishers[sessions.ScopeOf(st.Grant)]++
		}
		if id := st.Grant.TokenID; id != "" && len(id) <= maxLiveID {
			s.Live = append(s.Live, id)
		}
	}
	s.Live = append(s.Live, r.Sessions.TakenSeats()...)
	slices.Sort(s.Live)
	s.Live = slices.Compact(s.Live)
	s.SentBytes = r.Sessions.Tiers.Sent()
	if file := r.ScopeFile(); file != nil {
		s.ScopeRev = file.Rev
	}
	return s
}

// asksAPI reports whether the list of peers comes from a server, and not from a file.
func (r *Relay) asksAPI() bool {
	_, err := text.WebURL(r.Config().Cluster.ConnectAPI)
	return err == nil
}

// overdue returns why the list of peers cannot be read. After a successful read it stays silent for one and a half
// periods, because the API may be restarting.
func overdue(now time.Time, list source.Status) error {
	if !list.Loaded.IsZero() && now.Sub(list.FailingSince) < list.Every*3/2 {
		return nil
	}
	return list.Err
}

// trouble returns why a link is missing that should be there; "" = none is. If the relay's own certificate has
// expired, it says so: the peer's refusal does not.
func (r *Relay) trouble() string {
	missing := r.missingLink()
	if own, ok := r.Dials.Shown(); ok && missing != "" {
		if why := own.Trouble(time.Now()); why != "" {
			return "a client certificate that others refuse (connect.tls.cert: " + why + "), and " + missing
		}
	}
	return missing
}

// missingLink describes the first link that is missing, or the list of peers if that is.
func (r *Relay) missingLink() string {
	if err := overdue(time.Now(), r.Cluster.List()); err != nil {
		return "no list of peers: " + logging.Steady(err.Error())
	}
	for _, l := range r.Cluster.Links() {
		if !l.Inbound && l.Err != "" && l.State != cluster.Connected && l.State != cluster.Leaving {
			return "no link to " + l.Peer + ": " + logging.Steady(l.Err)
		}
	}
	return ""
}

// linkCount counts the relays that this one can pull from: those that it dialled, and inbound ones in a mesh or if it
// has none to dial. nil = none is needed now, because a coordinator file names the relay to dial when a
// viewer asks for something.
func (r *Relay) linkCount() *int {
	dialled, inbound := 0, 0
	for _, l := range r.Cluster.Links() {
		switch up := l.State == cluster.Connected || l.State == cluster.Leaving; {
		case up && l.Inbound:
			inbound++
		case up:
			dialled++
		}
	}
	cfg := r.Config().Cluster
	if cfg.Mesh.On {
		dialled += inbound
	}
	configured, _, _ := cfg.Entries()
	switch dials := len(configured) > 0 || cfg.ConnectAPI != "" || cfg.DNS.URL != ""; {
	case dials || dialled > 0:
		return &dialled
	case cfg.CoordinatorFile != "" && inbound == 0:
		return nil
	}
	return &inbound
}

// peerLinks returns the links with other relays, those that this one dials first.
func (r *Relay) peerLinks() (all []admin.Link) {
	for _, l := range r.Cluster.Links() {
		if len(all) == admin.MaxLinks {
			break
		}
		link := admin.Link{
			URL: l.Peer, Inbound: l.Inbound, Up: l.Conn != 0, Session: l.Conn, RTTms: float64(l.Stats.RTT.Microseconds()) / 1000,
			Sent: l.Stats.BytesSent, Received: l.Stats.BytesReceived, PacketsSent: l.Stats.PacketsSent, PacketsLost: l.Stats.PacketsLost,
		}
		if l.Stats.CountsMissed {
			link.PacketsReceived, link.PacketsMissed = l.Stats.PacketsReceived, l.Stats.PacketsMissed
		}
		all = append(all, link)
	}
	return all
}

// certificate returns the one that clients get under the relay's own name.
func (r *Relay) certificate() (certs.Entry, bool) {
	store := cmp.Or(r.Certs, r.WebCerts)
	if store == nil {
		return certs.Entry{}, false
	}
	host := ""
	if u, err := url.Parse(r.node()); err == nil {
		host = u.Hostname()
	}
	return store.Shown(host)
}

// refuses returns why new viewers are refused although the relay is not too busy; "" = they are not.
func (r *Relay) refuses() string {
	switch {
	case r.Draining():
		return "it is shutting down"
	case r.Sessions.State().Cordoned:
		return "cordoned at its admin port"
	case r.Sessions.AtLimit():
		return "limits.sessions is reached"
	}
	return ""
}

// CloseTokens ends the sessions that use the tokens with these ids, or watch from the seats with them.
func (r *Relay) CloseTokens(ids []string) (closed int) {
	wanted := make(map[string]bool, len(ids))
	for _, id := range ids {
		wanted[id] = id != ""
	}
	return r.Sessions.VacateSeats(ids) + r.Sessions.CloseTokens(func(g auth.Grant) bool { return wanted[g.TokenID] })
}

// Cordon refuses new viewers while it is on.
func (r *Relay) Cordon(on bool) { r.Sessions.Cordon(on) }
