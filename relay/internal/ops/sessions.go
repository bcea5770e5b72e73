package ops

import (
	"cmp"
	"fmt"
	"net/http"
	"net/netip"
	"path"
	"slices"
	"strconv"

	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/relay/internal/sessions"
	"github.com/moqmesh/moqmesh/relay/topology"
	"github.com/moqmesh/moqmesh/token"
)

// SessionInfo is a session in /sessions. It holds neither query nor token.
type SessionInfo struct {
	ID         string  `json:"id"`
	Transport  string  `json:"transport"`
	Remote     string  `json:"remote,omitempty"`
	Local      string  `json:"local,omitempty"`
	ServerName string  `json:"server_name,omitempty"`
	Proto      string  `json:"proto,omitempty"`
	Path       string  `json:"path"`
	Role       string  `json:"role,omitempty"`
	Tier       string  `json:"tier,omitempty"`
	Subject    string  `json:"subject,omitempty"`
	Kind       string  `json:"kind,omitempty"`
	Started    int64   `json:"started"`
	RTTms      float64 `json:"rtt_ms,omitempty"`
	// SendRate is the estimated capacity of the path to the client, in bit/s; 0 = unknown.
	SendRate uint64 `json:"send_rate_bps,omitempty"`
	Sent     uint64 `json:"bytes_sent,omitempty"`
	Received uint64 `json:"bytes_received,omitempty"`
	Lost     uint64 `json:"packets_lost,omitempty"`
	// Loss is the share of the sent packets that were lost, 0 to 1; nil = nothing was sent.
	Loss *float64 `json:"loss,omitempty"`
	// CongestionPhase is absent unless the session has the delay-based controller.
	CongestionPhase string `json:"congestion_phase,omitempty"`
	// AuthID is the session's id at the service of auth.url.
	AuthID string `json:"auth_id,omitempty"`

	lease *auth.Lease // nil = none
}

var roleNames = [...]string{"", "publisher", "subscriber"}

func infoOf(e *sessions.Session) SessionInfo {
	st, stats := e.Status(), e.Conn.Stats()
	i := SessionInfo{
		ID: strconv.FormatUint(e.ID, 10), Transport: e.Request.Transport, Remote: e.From(),
		ServerName: e.Request.ServerName, Role: roleNames[st.Role], Tier: st.Grant.Tier, Subject: st.Grant.Subject,
		Path: st.Grant.Root, Started: e.Started.Unix(), RTTms: float64(stats.RTT.Microseconds()) / 1000,
		SendRate: stats.SendRate, Loss: topology.Loss(stats), Sent: stats.BytesSent, Received: stats.BytesReceived, Lost: stats.PacketsLost,
		CongestionPhase: stats.CongestionPhase, AuthID: st.Grant.Lease.ID(), lease: st.Grant.Lease,
	}
	if a := e.Conn.LocalAddr(); a != nil {
		i.Local = a.String()
	}
	if st.Engine != nil {
		i.Proto, i.Kind = st.Engine.Protocol(), string(st.Kind)
	}
	return i
}

// ListenerInfo is a listener in /sessions.
type ListenerInfo struct {
	Listener string `json:"listener"`
	Addr     string `json:"addr"`
	// LastSession is the Unix time of the last session, by transport; 0 = none yet.
	LastSession map[string]float64 `json:"last_session"`
}

// listeners lists the open listeners that accept sessions, by name.
func (r *Relay) listeners() []ListenerInfo {
	list, last := []ListenerInfo{}, r.Sessions.Arrivals.Last()
	for name, addr := range r.Addrs() {
		i := ListenerInfo{Listener: name, Addr: addr.String(), LastSession: make(map[string]float64)}
		for over, at := range last {
			if over.Listener == name {
				i.LastSession[over.Transport] = at
			}
		}
		if len(i.LastSession) > 0 {
			list = append(list, i)
		}
	}
	slices.SortFunc(list, func(a, b ListenerInfo) int { return cmp.Compare(a.Listener, b.Listener) })
	return list
}

// sessionFilter matches one field of a session against a query value.
type sessionFilter func(i SessionInfo, value string) (bool, error)

// sessionFilters are the query parameters of /sessions.
var sessionFilters = map[string]sessionFilter{
	"id": func(i SessionInfo, value string) (bool, error) {
		return value == i.ID || value != "" && value == i.AuthID, nil
	},
	"transport":   equals(func(i SessionInfo) string { return i.Transport }),
	"server_name": equals(func(i SessionInfo) string { return i.ServerName }),
	"proto":       equals(func(i SessionInfo) string { return i.Proto }),
	"kind":        equals(func(i SessionInfo) string { return i.Kind }),
	"role":        equals(func(i SessionInfo) string { return i.Role }),
	"remote":      inRange(func(i SessionInfo) string { return i.Remote }),
	"local":       inRange(func(i SessionInfo) string { return i.Local }),
	"path": func(i SessionInfo, value string) (bool, error) {
		p, err := token.ParsePattern(value)
		return err == nil && p.Match(i.Path), err
	},
}

func equals(field func(SessionInfo) string) sessionFilter {
	return func(i SessionInfo, value string) (bool, error) { return field(i) == value, nil }
}

// inRange matches an address against an IP or a CIDR range.
func inRange(field func(SessionInfo) string) sessionFilter {
	return func(i SessionInfo, value string) (bool, error) {
		p, err := netip.ParsePrefix(value)
		if err != nil {
			a, err := netip.ParseAddr(value)
			if err != nil {
				return false, err
			}
			p = netip.PrefixFrom(a.Unmap(), a.Unmap().BitLen())
		}
		at, err := netip.ParseAddrPort(field(i))
		return err == nil && p.Contains(at.Addr().Unmap()), nil
	}
}

// serveSessions lists the sessions that match all query parameters.
func (r *Relay) serveSessions(w http.ResponseWriter, req *http.Request) {
	if list, ok := r.matching(w, req); ok {
		writeJSON(w, map[string]any{"sessions": list, "listeners": r.listeners(), "admission": r.Sessions.State().Admission})
	}
}

// serveRevalidate has the service of auth.url asked about the sessions that match, and answers as moq-relay does.
func (r *Relay) serveRevalidate(w http.ResponseWriter, req *http.Request) {
	list, ok := r.matching(w, req)
	if !ok {
		return
	}
	ids := []string{}
	for _, i := range list {
		if i.lease != nil {
			i.lease.Revalidate()
			ids = append(ids, i.AuthID)
		}
	}
	if len(ids) > 0 {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusAccepted)
	}
	writeJSON(w, map[string]any{"ids": ids})
}

// matching returns the sessions that match all query parameters, or answers that one of those is wrong.
func (r *Relay) matching(w http.ResponseWriter, req *http.Request) (list []SessionInfo, ok bool) {
	list = []SessionInfo{}
	for _, e := range r.Sessions.List() {
		list = append(list, infoOf(e))
	}
	for name, values := range req.URL.Query() {
		match := sessionFilters[name]
		if match == nil {
			http.Error(w, "unknown filter field: "+path.Base(name), http.StatusBadRequest)
			return nil, false
		}
		var err error
		if list, err = filter(list, match, values); err != nil {
			http.Error(w, fmt.Sprintf("invalid %s: %v", name, err), http.StatusBadRequest)
			return nil, false
		}
	}
	return list, true
}

func filter(list []SessionInfo, match sessionFilter, values []string) ([]SessionInfo, error) {
	kept := []SessionInfo{}
	for _, value := range values {
		if _, err := match(SessionInfo{}, value); err != nil {
			return nil, err
		}
	}
	for _, i := range list {
		for _, value := range values {
			if ok, _ := match(i, value); ok {
				kept = append(kept, i)
				break
			}
		}
	}
	return kept, nil
}
