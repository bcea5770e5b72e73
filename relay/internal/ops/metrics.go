package ops

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/relay/internal/listener"
	"github.com/moqmesh/moqmesh/relay/internal/sessions"
)

// prefix begins the name of every series of ours.
const prefix = "moqmesh_relay_"

// collector reads the relay's counters for each scrape. Labels come from
// closed sets, never from a path, token or address.
type collector struct{ *Relay }

// series describes one metric.
func series(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc(prefix+name, help, labels, nil)
}

// trafficSeries are counted by tier and role. They are read in this order, ends before
// beginnings, so that a scrape never shows more ends than beginnings.
var trafficSeries = []struct {
	desc *prometheus.Desc
	read func(*session.Traffic) uint64
}{
	{series("bytes_total", "Bytes of content: payloads; towards viewers with frame headers.", "tier", "role"), func(t *session.Traffic) uint64 { return t.Bytes.Load() }},
	{series("frames_total", "Frames.", "tier", "role"), func(t *session.Traffic) uint64 { return t.Frames.Load() }},
	{series("groups_total", "Groups started.", "tier", "role"), func(t *session.Traffic) uint64 { return t.Groups.Load() }},
	{series("datagrams_total", "Datagrams.", "tier", "role"), func(t *session.Traffic) uint64 { return t.Datagrams.Load() }},
	{series("fetches_total", "Fetches of single groups.", "tier", "role"), func(t *session.Traffic) uint64 { return t.Fetches.Load() }},
	{series("subscriptions_closed_total", "Subscriptions ended; never more than were started.", "tier", "role"), func(t *session.Traffic) uint64 { return t.SubscriptionsClosed.Load() }},
	{series("subscriptions_opened_total", "Subscriptions started.", "tier", "role"), func(t *session.Traffic) uint64 { return t.SubscriptionsOpened.Load() }},
	{series("viewers_closed_total", "Sessions that stopped viewing a broadcast; never more than started.", "tier", "role"), func(t *session.Traffic) uint64 { return t.BroadcastsClosed.Load() }},
	{series("viewers_opened_total", "Sessions that started viewing a broadcast, with their first subscription to it.", "tier", "role"), func(t *session.Traffic) uint64 { return t.Broadcasts.Load() }},
	{series("announces_late_total", "Announcements delayed because a session sent, or was to get, too many.", "tier", "role"), func(t *session.Traffic) uint64 { return t.AnnouncesLate.Load() }},
	{series("announces_ended_total", "Announcements ended.", "tier", "role"), func(t *session.Traffic) uint64 { return t.AnnouncesEnded.Load() }},
	{series("announces_started_total", "Announcements started.", "tier", "role"), func(t *session.Traffic) uint64 { return t.AnnouncesStarted.Load() }},
}

// eventSeries are counted by tier.
var eventSeries = []struct {
	desc *prometheus.Desc
	read func(*session.Counters) uint64
}{
	{series("groups_skipped_total", "Groups not sent to a viewer because they were stale before there was room for them.", "tier"), func(c *session.Counters) uint64 { return c.GroupsSkipped.Load() }},
	{series("groups_reset_total", "Groups reset because the viewer fell behind.", "tier"), func(c *session.Counters) uint64 { return c.GroupsReset.Load() }},
	{series("stale_groups_total", "Groups that viewers did not get whole: skipped or reset.", "tier"), func(c *session.Counters) uint64 { return c.GroupsSkipped.Load() + c.GroupsReset.Load() }},
	{series("stale_frames_total", "Frames of those groups that the relay had and did not send.", "tier"), func(c *session.Counters) uint64 { return c.StaleFrames.Load() }},
	{series("stale_bytes_total", "Bytes of those frames, with their headers.", "tier"), func(c *session.Counters) uint64 { return c.StaleBytes.Load() }},
	{series("datagrams_lost_total", "Datagrams dropped: too large for the path, the queue was full, or they belong to no subscription.", "tier"), func(c *session.Counters) uint64 { return c.DatagramsLost.Load() }},
	{series("objects_refused_total", "Objects that were over a limit, too old, or in conflict with the cache. Each ends its stream.", "tier"), func(c *session.Counters) uint64 { return c.ObjectsRefused.Load() }},
	{series("subscriptions_flattened_total", "Subscriptions whose protocol cannot carry the track's subgroups, object ids or properties.", "tier"), func(c *session.Counters) uint64 { return c.Flattened.Load() }},
	{series("streams_refused_total", "Streams of unknown type or with a malformed request.", "tier"), func(c *session.Counters) uint64 { return c.StreamsRefused.Load() }},
	{series("violations_total", "Sessions closed for a protocol violation.", "tier"), func(c *session.Counters) uint64 { return c.Violations.Load() }},
	{series("silent_routes_total", "Routes avoided for a while because requests over them were not answered.", "tier"), func(c *session.Counters) uint64 { return c.SilentRoutes.Load() }},
	{series("link_alarms_total", "Times that a healthy link or publisher failed its probes.", "tier"), func(c *session.Counters) uint64 { return c.LinkAlarms.Load() }},
	{series("timeouts_total", "Requests and setups that were not answered in time.", "tier"), func(c *session.Counters) uint64 { return c.TimedOut.Load() }},
}

var (
	controlSentDesc        = series("control_tx_bytes_total", "Bytes of control messages sent.", "tier", "class")
	controlReceivedDesc    = series("control_rx_bytes_total", "Bytes of control messages received.", "tier", "class")
	limitedDesc            = series("limited_total", "Requests and announcements refused because of a limit.", "tier", "limit")
	subscriptionsDesc      = series("subscriptions", "Open subscriptions, not counting cluster peers.")
	openedDesc             = series("sessions_opened_total", "Sessions authorised and accepted.", "tier")
	closedDesc             = series("sessions_closed_total", "Sessions ended; never more than were accepted.", "tier")
	endedDesc              = series("sessions_ended_total", "Sessions ended, by reason.", "tier", "reason")
	refusedDesc            = series("sessions_refused_total", "Sessions and requests refused.", "reason")
	questionsDesc          = series("auth_questions_total", "Questions to the service at auth.url about sessions: when they come (connect), while they last (revalidate), and when they end.", "event", "result")
	leasesDesc             = series("leases_ended_total", "Sessions closed because the service at auth.url did not prolong their lease.", "reason")
	sessionsDesc           = series("sessions", "Open sessions.", "transport")
	protocolsDesc          = series("protocol_sessions", "Open sessions, by protocol version.", "proto")
	drainingDesc           = series("draining_sessions", "Sessions still open while draining.")
	cacheBytesDesc         = series("cache_bytes", "Memory used by cached groups, bookkeeping included.")
	cacheCapacityDesc      = series("cache_capacity_bytes", "Limit on the memory of cached groups; 0 = none.")
	cacheCeilingDesc       = series("cache_ceiling_bytes", "Limit on the memory of all groups, including those in use; accounts share it.")
	accountLimitedDesc     = series("account_limited_total", "Sessions closed and subscriptions refused because their account was at a limit.", "limit")
	sessionMemoryDesc      = series("session_memory_bytes", "Estimated memory of the sessions of accounts.")
	sessionMemoryLimitDesc = series("session_memory_limit_bytes", "Limit on that memory; accounts share it.")
	cacheGroupsDesc        = series("cache_groups", "Groups in the cache.")
	unmergedDesc           = series("objects_unmerged_total", "Objects that moq-lite viewers do not get: they came too late, or their group had broken off.")
	cacheDroppedDesc       = series("cache_dropped_groups_total", "Groups dropped from the cache. Only those with the reason ceiling were still in use.", "reason")
	rttDesc                = series("session_rtt_seconds", "Deprecated: its counts fall when sessions end. Use moqmesh_relay_sessions_by_rtt_seconds.")
	byRTTDesc              = series("sessions_by_rtt_seconds", "Open sessions whose round trip time is at most le, for histogram_quantile.", "le")
	forwardDesc            = series("forward_seconds", "Time from a group's arrival until its first bytes are written to a viewer's stream; sampled for one group in 16, of those that arrive while the session is viewing.", "tier")
	queueDesc              = series("session_queue_bytes", "Deprecated: its counts fall when sessions end. Use moqmesh_relay_sessions_by_queue_bytes.")
	byQueueDesc            = series("sessions_by_queue_bytes", "Open sessions with at most le bytes waiting to be sent (an estimate), for histogram_quantile.", "le")
	broadcastsDesc         = series("broadcasts", "Broadcasts announced now.")
	withheldDesc           = series("requests_withheld_total", "Requests of a relay without a hop id that were not passed on to another one, because both offer the track.")
	uncombinedDesc         = series("publishers_uncombined_total", "Routes to publishers that are not combined with the others of their namespace; counted again at each change of its routes.")
	buildDesc              = series("build_info", "Version of the relay.", "version")
	acceptFailuresDesc     = series("accept_failures_total", "Failures to accept a TCP connection.", "listener", "class")
	acceptStalledDesc      = series("accept_stalled_seconds", "How long accepting has been failing.", "listener")
	lastSessionDesc        = series("last_session_timestamp_seconds", "Unix time of the latest session on a listener and transport; 0 = none yet.", "listener", "transport")
	busyDesc               = series("busy", "How busy the relay is, from 0 to 1; 0 if admission is disabled.")
	saturatedDesc          = series("saturated", "1 while new viewers are refused because the relay is too busy.")
	cordonedDesc           = series("cordoned", "1 while new viewers are refused because an operator has cordoned the relay.")
	saturationsDesc        = series("saturations_total", "Times that the relay became too busy for new viewers.")
	keptPlacesDesc         = series("kept_places_total", "Viewers accepted while others were refused, because they had a place.")
	retriesDesc            = series("handshake_retries_total", "Clients that had to prove their address, because too many came while the relay was too busy.")
	recordsDesc            = series("session_records_total", "Records of ended sessions written to the session log.")
	recordsDroppedDesc     = series("session_records_dropped_total", "Records lost because the session log could not be written for too long.")
	certStartDesc          = series("certificate_start_timestamp_seconds", "Unix time from which that certificate is valid.", "listener")
	certificateEndDesc     = series("certificate_end_timestamp_seconds", "Unix time at which the first certificate of a listener expires, or the client certificate of the relay; self-signed ones are renewed in time; 0 = there is none yet.", "listener")
	peerCertStartDesc      = series("peer_certificate_start_timestamp_seconds", "Unix time from which that certificate is valid.")
	peerCertEndDesc        = series("peer_certificate_end_timestamp_seconds", "Unix time at which the first client certificate of a peer expires; 0 = no peer has presented any.")
	unmatchedDesc          = series("tls_unmatched_names_total", "TLS handshakes for a server name that no certificate has.")
)

// Describe sends nothing, which makes the collector unchecked.
func (c collector) Describe(chan<- *prometheus.Desc) {}

func (c collector) Collect(ch chan<- prometheus.Metric) {
	c.collectTiers(ch)
	c.collectSessions(ch)
	c.collectCache(ch)
	c.collectAccounts(ch)
	c.collectListeners(ch)
	collectFastPath(ch)
	c.collectRenewals(ch)
	c.collectAdmission(ch)
	c.Sessions.Refusals.Each(func(reason string, n uint64) { ch <- counter(refusedDesc, n, reason) })
	c.Tally.EachCall(func(event, result string, n uint64) { ch <- counter(questionsDesc, n, event, result) })
	c.Tally.EachEnd(func(reason string, n uint64) { ch <- counter(leasesDesc, n, reason) })
	written, dropped := uint64(0), uint64(0)
	if log := c.SessionLog; log != nil {
		written, dropped = log.Written(), log.Dropped()
	}
	ch <- counter(recordsDesc, written)
	ch <- counter(recordsDroppedDesc, dropped)
	ch <- gauge(subscriptionsDesc, float64(c.Sessions.Subscriptions.Taken()))
	ch <- gauge(broadcastsDesc, float64(c.Origin.Len()))
	ch <- counter(withheldDesc, c.Origin.Withheld())
	ch <- counter(uncombinedDesc, c.Origin.Uncombined())
	ch <- gauge(buildDesc, 1, conf.Build)
	if c.Certs != nil {
		ch <- counter(unmatchedDesc, c.Certs.Unmatched())
	}
	for listener, store := range map[string]*certs.Store{"quic": c.Certs, "https": c.WebCerts, "admin": c.AdminCerts} {
		if store != nil {
			first := firstToExpire(serving(store))
			ch <- gauge(certStartDesc, unixSeconds(first.NotBefore), listener)
			ch <- gauge(certificateEndDesc, unixSeconds(first.NotAfter), listener)
		}
	}
	if e, ok := c.Dials.Shown(); ok {
		ch <- gauge(certStartDesc, float64(e.NotBefore.Unix()), "connect")
		ch <- gauge(certificateEndDesc, float64(e.NotAfter.Unix()), "connect")
	}
	peers := c.peerCertExpiry()
	ch <- gauge(peerCertStartDesc, unixSeconds(peers.NotBefore))
	ch <- gauge(peerCertEndDesc, unixSeconds(peers.NotAfter))
}

func counter(d *prometheus.Desc, n uint64, labels ...string) prometheus.Metric {
	return prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(n), labels...)
}

func gauge(d *prometheus.Desc, v float64, labels ...string) prometheus.Metric {
	return prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
}

func (c collector) collectTiers(ch chan<- prometheus.Metric) {
	c.Sessions.Tiers.Each(func(tier string, n *sessions.Tier) {
		opened, closed := n.Sessions()
		ch <- counter(openedDesc, opened, tier)
		ch <- counter(closedDesc, closed, tier)
		ch <- delays(forwardDesc, &n.Forwarding, tier)
		for _, s := range trafficSeries {
			ch <- counter(s.desc, s.read(&n.Egress), tier, "publisher")
			ch <- counter(s.desc, s.read(&n.Ingress), tier, "subscriber")
		}
		for _, s := range eventSeries {
			ch <- counter(s.desc, s.read(&n.Counters), tier)
		}
		for class, name := range session.ClassNames {
			ch <- counter(controlSentDesc, n.Control.Sent[class].Load(), tier, name)
			ch <- counter(controlReceivedDesc, n.Control.Received[class].Load(), tier, name)
		}
		for _, limit := range session.AllLimits() {
			ch <- counter(limitedDesc, n.Limited.Of(limit), tier, limit.String())
		}
		for end, reason := range session.EndNames {
			ch <- counter(endedDesc, n.Ended[end].Load(), tier, reason)
		}
	})
}

var (
	rttBuckets   = []float64{0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1}
	queueBuckets = []float64{0, 4 << 10, 64 << 10, 256 << 10, 1 << 20, 4 << 20, 8 << 20}
)

func (c collector) collectSessions(ch chan<- prometheus.Metric) {
	byTransport := map[string]int{"quic": 0, "webtransport": 0, "websocket": 0, "tls": 0, "tcp": 0, "unix": 0}
	byProtocol := make(map[string]int)
	for v := lite.V01; v <= lite.V07; v++ {
		byProtocol[v.String()] = 0
	}
	for v := moqt.Draft14; v <= moqt.Draft22; v++ {
		byProtocol[v.String()] = 0
	}
	rtt, queue := newHistogram(rttBuckets), newHistogram(queueBuckets)
	list := c.Sessions.List()
	for _, e := range list {
		byTransport[e.Request.Transport]++
		if d := e.Conn.Stats().RTT; d > 0 {
			rtt.observe(d.Seconds())
		}
		if s := e.Status().Engine; s != nil {
			queue.observe(float64(s.Queued()))
			byProtocol[s.Protocol()]++
		}
	}
	for name, n := range byTransport {
		ch <- gauge(sessionsDesc, float64(n), name)
	}
	for name, n := range byProtocol {
		ch <- gauge(protocolsDesc, float64(n), name)
	}
	draining := 0
	if c.Draining() {
		draining = len(list)
	}
	ch <- gauge(drainingDesc, float64(draining))
	ch <- rtt.metric(rttDesc)
	rtt.gauges(ch, byRTTDesc)
	ch <- queue.metric(queueDesc)
	queue.gauges(ch, byQueueDesc)
}

func (c collector) collectAdmission(ch chan<- prometheus.Metric) {
	s := c.Sessions.State()
	ch <- gauge(busyDesc, s.Busy)
	ch <- gauge(saturatedDesc, boolean(s.Saturated))
	ch <- gauge(cordonedDesc, boolean(s.Cordoned))
	ch <- counter(saturationsDesc, s.Saturations)
	ch <- counter(keptPlacesDesc, s.Kept)
	ch <- counter(retriesDesc, s.Retries)
}

func boolean(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

func (c collector) collectAccounts(ch chan<- prometheus.Metric) {
	used, limit := c.Accounts.Memory()
	ch <- gauge(sessionMemoryDesc, float64(used))
	ch <- gauge(sessionMemoryLimitDesc, float64(limit))
	c.Accounts.EachLimited(func(limit string, n uint64) { ch <- counter(accountLimitedDesc, n, limit) })
}

func (c collector) collectCache(ch chan<- prometheus.Metric) {
	s := c.Origin.Cache().Stats()
	ch <- gauge(cacheBytesDesc, float64(s.Used))
	ch <- gauge(cacheCapacityDesc, float64(s.Capacity))
	ch <- gauge(cacheGroupsDesc, float64(s.Groups))
	ch <- counter(cacheDroppedDesc, uint64(s.Evicted-s.Shed), "memory")
	ch <- counter(cacheDroppedDesc, uint64(s.Shed), "ceiling")
	ch <- gauge(cacheCeilingDesc, float64(s.Ceiling))
	ch <- counter(cacheDroppedDesc, uint64(s.Expired), "age")
	ch <- counter(unmergedDesc, uint64(s.Unmerged))
}

// collectListeners collects failures to accept, which only TCP and Unix listeners have. "web" stands
// for both public HTTP listeners.
func (c collector) collectListeners(ch chan<- prometheus.Metric) {
	for over, at := range c.Sessions.Arrivals.Last() {
		ch <- gauge(lastSessionDesc, at, over.Listener, over.Transport)
	}
	byName := make(map[string][]*listener.Listener)
	for _, l := range c.Listeners() {
		name := l.Name
		if name == "http" || name == "https" {
			name = "web"
		}
		byName[name] = append(byName[name], l)
	}
	for name, listeners := range byName {
		stalled := time.Duration(0)
		var failures [len(listener.Failures)]uint64
		for _, l := range listeners {
			stalled = max(stalled, l.Stalled(time.Now()))
			for class, n := range l.Failed() {
				failures[class] += n
			}
		}
		for class, n := range failures {
			ch <- counter(acceptFailuresDesc, n, name, listener.Failures[class])
		}
		ch <- gauge(acceptStalledDesc, stalled.Seconds(), name)
	}
}
