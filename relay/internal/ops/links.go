package ops

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/moqmesh/moqmesh/cluster"
)

var (
	linkStateDesc    = series("links", "Links with other relays, dialled or accepted.", "direction", "state")
	linkUpDesc       = series("link_up", "Links that have a session.", "direction", "peer")
	linkPriceDesc    = series("link_price", "Price of pulling over the link; the highest if there are several.", "direction", "peer")
	linkRTTDesc      = series("link_rtt_seconds", "Round trip time of the link; the highest if there are several. 0 = none is up.", "direction", "peer")
	linkRateDesc     = series("link_send_rate_bytes", "Estimated capacity of the path to the peer, in bytes per second; the lowest if there are several links. 0 = unknown.", "direction", "peer")
	linkCapacityDesc = series("link_measured_capacity_bytes", "What the link is thought to carry towards this relay, in bytes per second; the lowest if there are several links. 0 = it has not been full lately.", "direction", "peer")
	linkDialsDesc    = series("link_dials_total", "Attempts to reach the peer.", "direction", "peer")
	linkSentDesc     = series("link_sent_bytes_total", "Bytes sent on the wire, updated at each scrape.", "direction", "peer")
	linkReceivedDesc = series("link_received_bytes_total", "Bytes received on the wire, updated at each scrape.", "direction", "peer")
	linkPacketsDesc  = series("link_sent_packets_total", "Packets sent, updated at each scrape.", "direction", "peer")
	linkLostDesc     = series("link_lost_packets_total", "Sent packets that were lost.", "direction", "peer")

	linkOverloadsDesc = series("link_overloads_total", "Times that a link from another relay was full, and its capacity was measured.")

	clusterAloneDesc     = series("cluster_alone_seconds", "How long no link has been up; 0 while one is.")
	clusterAdvertsDesc   = series("cluster_adverts_refused_total", "Refused announcements of other relays.", "reason")
	clusterListDesc      = series("cluster_list_confirmed_timestamp_seconds", "Unix time at which the list of cluster.connect_api was last read successfully; 0 = never, or not configured.")
	clusterListErrorDesc = series("cluster_list_failing_seconds", "How long reading the list of cluster.connect_api has been failing; 0 = it works, or is not configured.")
	clusterDNSDesc       = series("cluster_dns_confirmed_timestamp_seconds", "Unix time of the last good answer for the name of cluster.dns; 0 = never, or not configured.")
	clusterDNSErrorDesc  = series("cluster_dns_failing_seconds", "How long lookups of the name of cluster.dns have been failing; 0 = they work, or are not configured.")
)

// clusterCounts have no labels: they are for all links together.
var clusterCounts = []struct {
	desc *prometheus.Desc
	read func(*cluster.Counters) uint64
}{
	{series("cluster_dials_total", "Attempts to reach a peer."), func(c *cluster.Counters) uint64 { return c.Dials.Load() }},
	{series("cluster_failures_total", "Attempts that failed, and sessions that ended with an error."), func(c *cluster.Counters) uint64 { return c.Failures.Load() }},
	{series("cluster_rejections_total", "Failures because the peer refused this relay's credentials or settings."), func(c *cluster.Counters) uint64 { return c.Rejections.Load() }},
	{series("cluster_closes_total", "Dialled sessions that ended without an error."), func(c *cluster.Counters) uint64 { return c.Closes.Load() }},
	{series("cluster_replacements_total", "Links redialled because their settings changed."), func(c *cluster.Counters) uint64 { return c.Replacements.Load() }},
	{series("cluster_migrations_total", "Links that moved to another address because the peer asked for it."), func(c *cluster.Counters) uint64 { return c.Migrations.Load() }},
	{series("cluster_overstays_total", "Replaced sessions that did not end in time and were closed."), func(c *cluster.Counters) uint64 { return c.Overstays.Load() }},
	{series("cluster_reprices_total", "Price changes without a redial."), func(c *cluster.Counters) uint64 { return c.Reprices.Load() }},
	{series("cluster_crowded_total", "First dials of self-announced relays that were delayed because there are too many of them."), func(c *cluster.Counters) uint64 { return c.Crowded.Load() }},
	{series("cluster_twins_total", "Times that two relays with the same cluster.id were noticed."), func(c *cluster.Counters) uint64 { return c.Twins.Load() }},
	{series("cluster_alarms_total", "Minutes without any link, for relays that have or had peers."), func(c *cluster.Counters) uint64 { return c.Alarms.Load() }},
}

// linkCollector reads the state of the cluster for each scrape.
type linkCollector struct {
	*Relay
	totals *linkTotals
}

// Describe sends nothing, as that of collector.
func (c linkCollector) Describe(chan<- *prometheus.Desc) {}

// Collect implements [prometheus.Collector].
func (c linkCollector) Collect(ch chan<- prometheus.Metric) {
	links := c.Cluster.Links()
	collectStates(ch, links)
	capacities := capacitiesByLabel(links, c.Origin.MeasuredCapacities())
	for label, f := range c.totals.count(links) {
		f.collect(ch, label)
		ch <- gauge(linkCapacityDesc, float64(capacities[label])/8, cluster.Direction(label.inbound), label.peer)
	}
	ch <- counter(linkOverloadsDesc, c.Origin.LinkOverloads())
	for _, s := range clusterCounts {
		ch <- counter(s.desc, s.read(c.Links))
	}
	ch <- counter(clusterAdvertsDesc, c.Links.AdvertsInvalid.Load(), "invalid")
	ch <- counter(clusterAdvertsDesc, c.Links.AdvertsFull.Load(), "full")
	ch <- counter(clusterAdvertsDesc, c.Links.AdvertsForged.Load(), "forged")
	now := time.Now()
	ch <- gauge(clusterAloneDesc, c.Cluster.Alone(now).Seconds())
	list := c.Cluster.List()
	ch <- gauge(clusterListDesc, unixSeconds(list.Confirmed))
	ch <- gauge(clusterListErrorDesc, secondsSince(list.FailingSince, now))
	dns := c.Cluster.DNS()
	ch <- gauge(clusterDNSDesc, unixSeconds(dns.Confirmed))
	ch <- gauge(clusterDNSErrorDesc, secondsSince(dns.FailingSince, now))
}

// secondsSince returns 0 for the zero time.
func secondsSince(t, now time.Time) float64 {
	if t.IsZero() {
		return 0
	}
	return max(now.Sub(t), 0).Seconds()
}

func unixSeconds(t time.Time) float64 {
	if t.IsZero() {
		return 0
	}
	return float64(t.UnixMilli()) / 1000
}

func (f linkFigures) collect(ch chan<- prometheus.Metric, label linkLabel) {
	direction := cluster.Direction(label.inbound)
	ch <- gauge(linkUpDesc, float64(f.up), direction, label.peer)
	ch <- gauge(linkPriceDesc, float64(f.price), direction, label.peer)
	ch <- gauge(linkRTTDesc, f.rtt.Seconds(), direction, label.peer)
	ch <- gauge(linkRateDesc, float64(f.rate)/8, direction, label.peer)
	ch <- counter(linkDialsDesc, f.dials, direction, label.peer)
	ch <- counter(linkSentDesc, f.sent, direction, label.peer)
	ch <- counter(linkReceivedDesc, f.received, direction, label.peer)
	ch <- counter(linkPacketsDesc, f.packets, direction, label.peer)
	ch <- counter(linkLostDesc, f.lost, direction, label.peer)
}

// collectStates counts the links by state, with 0 for states without any.
func collectStates(ch chan<- prometheus.Metric, links []cluster.LinkStatus) {
	type kind struct {
		inbound bool
		state   cluster.State
	}
	counts := map[kind]int{{true, cluster.Connected}: 0}
	for s := cluster.Connecting; s <= cluster.Rejected; s++ {
		counts[kind{false, s}] = 0
	}
	for _, l := range links {
		counts[kind{l.Inbound, l.State}]++
	}
	for k, n := range counts {
		ch <- gauge(linkStateDesc, float64(n), cluster.Direction(k.inbound), k.state.String())
	}
}
