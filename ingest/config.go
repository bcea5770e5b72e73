package ingest

import (
	"errors"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/forwarded"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/service/expiry"
	"github.com/moqmesh/moqmesh/internal/service/memberconf"
	"github.com/moqmesh/moqmesh/internal/service/servertls"
	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/transport"
)

// Config configures an ingest. The zero value of a field means "none".
type Config struct {
	Relays []string `key:"connect.urls" flag:"connect" was:"connect" secret:"url" help:"URLs of relays, the best first, such as https://relay.example/; each broadcast is announced at all of them, with its name relative to their path"`
	// Connect is the URL of a relay that comes before Relays.
	Connect string

	ConnectAlso  []string `key:"connect_also" secret:"url" help:"Deprecated: list all relays in connect.urls"`
	ConnectInner []string `key:"connect.inner" help:"other addresses for the relays that the control API names, each as PUBLIC=INNER, such as https://relay.example/=tcp://127.0.0.1:4444/"`
	Cost         uint64   `key:"cost" help:"price of the broadcasts; above 0 they stand by for those of another ingest"`

	API   string `key:"api.url" flag:"api" was:"api" secret:"url" help:"URL of a control API, such as https://api.example/, for encoders with a stream key (sk_…)"`
	RTMP  string `key:"rtmp" help:"TCP address to listen on for RTMP, such as :1935"`
	RTMPS string `key:"rtmps" help:"TCP address to listen on for RTMP over TLS, such as :1936; needs tls.cert or tls.acme"`
	SRT   string `key:"srt" help:"UDP address to listen on for SRT, such as :8890"`

	WHIP       string   `key:"whip" help:"TCP address to listen on for WebRTC by WHIP, such as :8889; plain HTTP unless tls.cert or tls.acme is set, for use behind a proxy"`
	WHIPUDP    string   `key:"whip_udp" help:"UDP address for WebRTC media; default: the same as whip"`
	WHIPPublic []string `key:"whip_public" help:"IP addresses or host names, with or without a port, at which encoders reach whip_udp if this machine is behind a NAT"`

	TrustedProxies []string `key:"trusted_proxies" help:"addresses and networks of proxies whose X-Forwarded-For header is trusted for WHIP"`

	SRTPassphrase string `key:"srt_passphrase" secret:"yes" help:"10 to 80 characters that encrypt SRT; senders without it are refused"`
	SRTStreamID   string `key:"srt_stream_id" secret:"yes" help:"stream id for SRT encoders that send none, such as cam.hang?token=TOKEN"`

	Pull         []string `key:"pull" secret:"yes" help:"cameras and servers to pull from, each as NAME=URL, such as door.hang=rtsp://USER:PASSWORD@HOST/PATH; also rtsps, rtmp, rtmps and srt"`
	PullOnDemand []string `key:"pull_on_demand" secret:"yes" help:"like pull, but only while somebody watches"`

	MSFVersion string `key:"msf_version" help:"version that the MSF catalog states: 1, draft-01 or draft-02; players accept different ones"`

	InternalListen string `key:"internal.listen" was:"internal_listen" help:"TCP address for /metrics, /health, /ready and /encoders in plain HTTP; keep it on loopback"`

	APIKeyFile string            `key:"api.key_file" help:"file whose first line is the API's meter key; needs member.id"`
	Member     memberconf.Config `key:"member"`

	Limits  limitSettings   `key:"limits"`
	HLS     HLS             `key:"hls"`
	TLS     TLS             `key:"tls"`
	ACME    certs.Authority `key:"acme"`
	Logging logging.Config  `key:"log"`
}

// limitSettings limit what an account sends, unless the control API has limits for it.
type limitSettings struct {
	AccountBroadcasts int         `key:"account_broadcasts" help:"broadcasts that one account may send at once, unless it has its own max_broadcasts; 0 = no limit"`
	AccountBitrate    config.Rate `key:"account_bitrate" help:"what all broadcasts of one account may send together, such as 100Mbps, unless it has its own max_publish_bps; 0 = no limit"`
}

// HLS says how broadcasts are cut for HLS servers.
type HLS struct {
	Target time.Duration `key:"target" help:"target duration of HLS segments, 2s to 10s; 0 = each broadcast's interval between key frames"`
	Part   time.Duration `key:"part" help:"duration of the parts of Low-Latency HLS, from 200ms; it is rounded up to whole frames"`
}

// TLS says which relay to trust, and what to show encoders.
type TLS struct {
	Root        []string `key:"/connect.tls.root" was:"tls.root" help:"PEM file of authorities to trust instead of the system's"`
	Fingerprint []string `key:"/connect.tls.fingerprint" was:"tls.fingerprint" help:"SHA-256 of the certificate to trust, in hex"`
	Insecure    bool     `key:"/connect.tls.insecure" was:"tls.insecure" help:"trust every certificate"`

	Cert []string `key:"cert" help:"PEM files of certificate chains, in the same order as key, for RTMPS and for WHIP over HTTPS; reloaded when they change"`
	Key  []string `key:"key" help:"PEM files of private keys"`
	ACME []string `key:"acme" help:"host names to get certificates for from the authority of [acme], which connects to port 443 or 80, for RTMPS and for WHIP over HTTPS"`
}

func (c Config) serverTLS() servertls.Config {
	return servertls.Config{Cert: c.TLS.Cert, Key: c.TLS.Key, ACME: c.TLS.ACME, Authority: c.ACME}
}

// Default is the configuration when no source says anything.
func Default() Config {
	return Config{
		MSFVersion: "1", HLS: HLS{Part: hlsindex.DefaultPart}, ACME: certs.DefaultAuthority, Logging: logging.Default,
		Limits: limitSettings{AccountBroadcasts: 100, AccountBitrate: 500e6},
	}
}

// relays returns the URLs of all relays, the best first.
func (c Config) relays() []string {
	first := slices.DeleteFunc(append([]string{c.Connect}, c.Relays...), func(url string) bool { return url == "" })
	return append(first, c.ConnectAlso...)
}

// tokens returns those that the settings contain.
func (c Config) tokens() []expiry.Credential {
	return slices.Concat(expiry.Tokens("connect.urls", c.relays()...), expiry.Tokens("srt_stream_id", c.SRTStreamID),
		expiry.Tokens("pull", c.Pull...), expiry.Tokens("pull_on_demand", c.PullOnDemand...))
}

// Validate reports everything that is wrong with c.
func (c Config) Validate() (found config.Problems) {
	relays := c.relays()
	first := len(relays) - len(c.ConnectAlso)
	found.AddIf(first == 0 && c.API == "", "connect.urls", "missing: want the URL of a relay, or api.url")
	found.AddIf(first == 0 && len(c.ConnectAlso) > 0, "connect_also", "needs connect.urls")
	found.AddIf(len(relays) > client.MaxRelays, "connect.urls", "want at most %d URLs", client.MaxRelays)
	for i, relay := range relays {
		_, err := transport.ParseURL(relay)
		found.AddIf(err != nil && i < first, "connect.urls", "want URLs such as https://relay.example/")
		found.AddIf(err != nil && i >= first, "connect_also", "want URLs such as https://relay.example/")
	}
	found.AddIf(c.Cost > maxCost, "cost", "want 0 to %d", maxCost)
	api, err := url.Parse(c.API)
	for _, entry := range c.ConnectInner {
		_, _, err := parseInner(entry)
		found.Add("connect.inner", err)
	}
	found.AddIf(c.API != "" && (err != nil || api.Host == "" || api.Scheme != "https" && api.Scheme != "http"), "api.url", "want a URL such as https://api.example/")
	found.AddIf(c.RTMP == "" && c.RTMPS == "" && c.SRT == "" && c.WHIP == "" && len(c.Pull)+len(c.PullOnDemand) == 0, "rtmp", "missing: without rtmp, rtmps, srt, whip and pull there is nothing to do")
	c.sources(func(key, text string) { found.Add(key, errors.New(text)) })
	for _, l := range [][3]string{
		{"rtmp", c.RTMP, "1935"}, {"rtmps", c.RTMPS, "1936"}, {"srt", c.SRT, "8890"}, {"whip", c.WHIP, "8889"}, {"whip_udp", c.WHIPUDP, "8889"},
		{"internal.listen", c.InternalListen, "4491"},
	} {
		key, addr, port := l[0], l[1], l[2]
		if _, err := strconv.ParseUint(addr, 10, 16); err == nil {
			port = addr
		}
		_, _, err := net.SplitHostPort(addr)
		found.AddIf(addr != "" && (err != nil || strings.Contains(addr, "/")), key, "want HOST:PORT, or :%s for all addresses", port)
	}
	found.AddIf(c.SRT == "" && c.SRTStreamID != "", "srt", "missing: srt_stream_id belongs to it")
	found.AddIf(c.WHIP == "" && (c.WHIPUDP != "" || len(c.WHIPPublic) > 0), "whip", "missing: whip_udp and whip_public belong to it")
	found = append(found, c.Member.Validate(c.memberAPI(), "rtmp", "rtmps", "srt")...)
	found.AddIf(!c.Member.Enabled() && c.APIKeyFile != "", "member.id", "missing: api.key_file belongs to it")
	found = append(found, c.serverTLS().Validate()...)
	found.Add("trusted_proxies", forwarded.Check(c.TrustedProxies)...)
	found.AddIf(c.RTMPS != "" && !c.serverTLS().Enabled(), "rtmps", "needs tls.cert or tls.acme")
	found.AddIf(c.WHIP == "" && c.RTMPS == "" && c.serverTLS().Enabled(), "tls.cert", "needs whip or rtmps: no other listener shows a certificate")
	found.AddIf(c.Limits.AccountBroadcasts < 0, "limits.account_broadcasts", "want 0 or more")
	found.Add("hls.target", hlsindex.CheckTarget(c.HLS.Target))
	found.Add("hls.part", hlsindex.CheckPart(c.HLS.Part))
	found.Add("msf_version", media.CheckMSFVersion(c.MSFVersion))
	_, token, _ := streamID(c.SRTStreamID)
	srt, _ := netip.ParseAddrPort(c.SRT)
	found.AddIf(c.SRTStreamID != "" && (token != "" || strings.Contains(c.SRTStreamID, "sk_")) && c.SRTPassphrase == "" && !srt.Addr().IsLoopback(),
		"srt_passphrase", "missing: without it, anybody can publish with the credential in srt_stream_id")
	n := len(c.SRTPassphrase)
	found.AddIf(n > 0 && (n < 10 || n > 80), "srt_passphrase", "want 10 to 80 characters")
	return found
}
