package conf

import (
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/config"
)

// renamed are the names that moq-relay 0.22 has for our settings. They work without a warning.
var renamed = []config.Alias{
	{Old: "cluster.api.url", New: "cluster.connect_api", Silent: true},
	{Old: "quic.ping_interval", New: "quic.keep_alive", Silent: true},
	{Old: "limits.client.announces", New: "limits.announcements_per_session", Silent: true, Convert: atLeastOne},
}

// atLeastOne keeps a limit of 0 from meaning that there is none.
func atLeastOne(v any) any { return max(v.(uint64), 1) }

// tlsOnBind is what listen.tcp.tls = true reads as, until settle has moved listen.tcp.bind there.
const tlsOnBind config.HostPort = "true"

// words are the values that moq-relay 0.22 has in place of ours.
var words = map[string]map[string]any{
	"listen.tcp.tls":    {"true": tlsOnBind, "false": config.HostPort("")},
	"listen.timeout":    {"none": time.Duration(0)},
	"connect.timeout":   {"none": time.Duration(0)},
	"quic.idle_timeout": {"none": time.Duration(0)},
	"quic.keep_alive":   {"none": time.Duration(0)},
	"cache.capacity":    {"none": config.Amount{}},
	"cache.headroom":    {"none": config.Amount{}},
	"cache.duration":    {"none": time.Duration(0)},
}

// Synonyms maps the algorithms of moq-relay 0.22 to their families.
func (Congestion) Synonyms() map[string]string {
	return map[string]string{"kbr": "delay", "bbr": "delay", "cubic": "loss"}
}

// Tolerated lists the versions that moq-relay 0.22 has and this relay lacks. A list of versions may have them beside ours.
func (Version) Tolerated() []string { return []string{"moq-transport-23"} }

func (v Version) lacking() bool { return slices.Contains(v.Tolerated(), string(v)) }

// dropLacking removes the versions that we lack from a setting, with a warning. It leaves a list that has no others, since
// an empty one would offer all.
func dropLacking(list *[]Version, key string, rep *Report) {
	var c checker
	ours := slices.DeleteFunc(slices.Clone(*list), func(v Version) bool {
		c.fail(v.lacking(), key, "%s has no effect in moqmesh: it is not offered", v)
		return v.lacking()
	})
	if len(ours) > 0 {
		*list, rep.Warnings = ours, append(rep.Warnings, rep.Locate(c.found)...)
	}
}

// unsupportedToday are the keys of moq-relay 0.22 that this relay does not have. Those that only tune are harmless.
var unsupportedToday = slices.Concat(
	lacked("listen.lb", "", "id", "nonce", "forward.bind", "forward.key", "forward.peers"),
	lacked("handoff", "see drain_timeout", "socket", "supervise"),
	lacked("kixel", "", "metadata"),
	lacked("kixel.client", "", kixelLimits...),
	lacked("kixel.peer", "", kixelLimits...),
	lacked("cluster.listen", "peers use listen.bind, with a certificate of listen.tls.root", "cert", "key", "root", "max_handshakes_per_source"),
	lacked("limits.client", "see the table [limits] in --help", "tracks", "ranges", "announce_bytes", "live_edges"),
	harmless(lacked("limits.peer", "the limits of cluster peers are fixed", "announces", "tracks", "announce_bytes", "live_edges",
		"quic.max_streams", "quic.max_local_streams", "quic.receive_window", "quic.send_window", "quic.ping_interval")),
	[]config.Unsupported{
		{Key: "listen.enabled", Note: "a relay needs listen.bind, listen.tcp or listen.unix"},
		{Key: "kixel.enabled", Flag: "kixel"},
		{Key: "cluster.listen.bind", Flag: "cluster-listen", Note: "peers use listen.bind, with a certificate of listen.tls.root"},
		{Key: "cluster.lan.priority"},
		{Key: "cluster.standby", Note: "cluster.protect pulls broadcasts over two routes"},
		{Key: "cluster.api.root", Note: "use connect.tls.root, which also applies to peers"},
		{Key: "auth.root", Note: "use connect.tls.root, which also applies to peers"},
		{Key: "quic.keylog"},
		{Key: "quic.max_local_streams", Note: "the other side's limit applies", Harmless: true},
		{Key: "listen.reset.secret", Note: "the secret for stateless resets comes from listen.tls.key", Harmless: true},
		{Key: "cache.pins", Harmless: true},
		{Key: "stats.mode", Note: "the internal listener always serves /metrics", Harmless: true},
	},
)

var kixelLimits = []string{"tunnels", "flows", "buffer", "pushes", "push_groups", "push_buffer"}

// lacked returns keys of a table with one note.
func lacked(table, note string, keys ...string) (list []config.Unsupported) {
	for _, k := range keys {
		list = append(list, config.Unsupported{Key: table + "." + k, Note: note})
	}
	return list
}

func harmless(list []config.Unsupported) []config.Unsupported {
	for i := range list {
		list[i].Harmless = true
	}
	return list
}
