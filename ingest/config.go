package ingest

import (
	"fmt"
	"net"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/hlsindex"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/transport"
)

// Config configures an ingest. The zero value of a field means "none".
type Config struct {
	Connect string `key:"connect" secret:"url" help:"URL of the relay, such as https://relay.example/; broadcast names are relative to its path"`

	ConnectAlso []string `key:"connect_also" secret:"url" help:"URLs of further relays; each broadcast is announced at all of them, and stays on the air while one lives"`
	Cost        uint64   `key:"cost" help:"price of the broadcasts; above 0 they stand by for those of another ingest"`

	API   string `key:"api" secret:"url" help:"URL of a control API, such as https://api.example/, for encoders with a stream key (sk_…)"`
	RTMP  string `key:"rtmp" help:"TCP address to listen on for RTMP, such as :1935"`
	RTMPS string `key:"rtmps" help:"TCP address to listen on for RTMP over TLS, such as :1936; needs tls.cert or tls.acme"`
	SRT   string `key:"srt" help:"UDP address to listen on for SRT, such as :8890"`

	WHIP       string   `key:"whip" help:"TCP address to listen on for WebRTC by WHIP, such as :8889; plain HTTP unless tls.cert or tls.acme is set, for use behind a proxy"`
	WHIPUDP    string   `key:"whip_udp" help:"UDP address for WebRTC media; default: the same as whip"`
	WHIPPublic []string `key:"whip_public" help:"IP addresses or host names, with or without a port, at which encoders reach whip_udp if this machine is behind a NAT"`

	SRTPassphrase string `key:"srt_passphrase" secret:"yes" help:"10 to 80 characters that encrypt SRT; senders without it are refused"`
	SRTStreamID   string `key:"srt_stream_id" secret:"yes" help:"stream id for SRT encoders that send none, such as cam.hang?token=TOKEN"`

	Pull         []string `key:"pull" secret:"yes" help:"cameras and servers to pull from, each as NAME=URL, such as door.hang=rtsp://USER:PASSWORD@HOST/PATH; also rtsps, rtmp, rtmps and srt"`
	PullOnDemand []string `key:"pull_on_demand" secret:"yes" help:"like pull, but only while somebody watches"`

	InternalListen string `key:"internal_listen" help:"TCP address for /metrics, /health, /ready and /encoders in plain HTTP; keep it on loopback"`

	HLS     HLS             `key:"hls"`
	TLS     TLS             `key:"tls"`
	ACME    certs.Authority `key:"acme"`
	Logging logging.Config  `key:"logging"`
}

// HLS says how broadcasts are cut for HLS servers.
type HLS struct {
	Target time.Duration `key:"target" help:"target duration of HLS segments, 2s to 10s; 0 = each broadcast's first interval between key frames"`
	Part   time.Duration `key:"part" help:"duration of the parts of Low-Latency HLS, from 200ms; it is rounded up to whole frames"`
}

// TLS says which relay to trust, and what to show encoders.
type TLS struct {
	Root        []string `key:"root" help:"PEM file of authorities to trust instead of the system's"`
	Fingerprint []string `key:"fingerprint" help:"SHA-256 of the certificate to trust, in hex"`
	Insecure    bool     `key:"insecure" help:"trust every certificate"`

	Cert []string `key:"cert" help:"PEM files of certificate chains, in the same order as key, for RTMPS and for WHIP over HTTPS; reloaded when they change"`
	Key  []string `key:"key" help:"PEM files of private keys"`
	ACME []string `key:"acme" help:"host names to get certificates for from the authority of [acme], which connects to port 443 or 80, for RTMPS and for WHIP over HTTPS"`
}

// Default is the configuration when no source says anything.
func Default() Config {
	return Config{HLS: HLS{Part: hlsindex.DefaultPart}, ACME: certs.DefaultAuthority, Logging: logging.Default}
}

// Validate reports everything that is wrong with c.
func (c Config) Validate() (found config.Problems) {
	fail := func(holds bool, key, text string) {
		if holds {
			found = append(found, config.Problem{Key: key, Text: text})
		}
	}
	_, err := transport.ParseURL(c.Connect)
	fail(c.Connect == "" && c.API == "", "connect", "missing: want the URL of the relay, or api")
	fail(c.Connect != "" && err != nil, "connect", "want a URL such as https://relay.example/")
	for _, relay := range c.ConnectAlso {
		_, err := transport.ParseURL(relay)
		fail(err != nil, "connect_also", "want URLs such as https://relay.example/")
	}
	fail(c.Connect == "" && len(c.ConnectAlso) > 0, "connect_also", "needs connect, the first relay")
	fail(len(c.ConnectAlso) >= client.MaxRelays, "connect_also", fmt.Sprintf("want at most %d URLs", client.MaxRelays-1))
	fail(c.Cost > maxCost, "cost", fmt.Sprintf("want 0 to %d", maxCost))
	api, err := url.Parse(c.API)
	fail(c.API != "" && (err != nil || api.Host == "" || api.Scheme != "https" && api.Scheme != "http"), "api", "want a URL such as https://api.example/")
	fail(c.RTMP == "" && c.RTMPS == "" && c.SRT == "" && c.WHIP == "" && len(c.Pull)+len(c.PullOnDemand) == 0, "rtmp", "missing: without rtmp, rtmps, srt, whip and pull there is nothing to do")
	c.sources(func(key, text string) { fail(true, key, text) })
	for _, l := range [][3]string{
		{"rtmp", c.RTMP, "1935"}, {"rtmps", c.RTMPS, "1936"}, {"srt", c.SRT, "8890"}, {"whip", c.WHIP, "8889"}, {"whip_udp", c.WHIPUDP, "8889"},
		{"internal_listen", c.InternalListen, "4491"},
	} {
		key, addr, port := l[0], l[1], l[2]
		if _, err := strconv.ParseUint(addr, 10, 16); err == nil {
			port = addr
		}
		_, _, err := net.SplitHostPort(addr)
		fail(addr != "" && (err != nil || strings.Contains(addr, "/")), key, "want HOST:PORT, or :"+port+" for all addresses")
	}
	fail(c.SRT == "" && c.SRTStreamID != "", "srt", "missing: srt_stream_id belongs to it")
	fail(c.WHIP == "" && (c.WHIPUDP != "" || len(c.WHIPPublic) > 0), "whip", "missing: whip_udp and whip_public belong to it")
	fail(len(c.TLS.Cert) != len(c.TLS.Key), "tls.cert", fmt.Sprintf("%d certificates and %d keys", len(c.TLS.Cert), len(c.TLS.Key)))
	fail(c.RTMPS != "" && len(c.TLS.Cert)+len(c.TLS.ACME) == 0, "rtmps", "needs tls.cert or tls.acme")
	fail(c.WHIP == "" && c.RTMPS == "" && len(c.TLS.Cert)+len(c.TLS.ACME) > 0, "tls.cert", "needs whip or rtmps: no other listener shows a certificate")
	if err := certs.CheckNames(c.TLS.ACME); err != nil {
		fail(true, "tls.acme", err.Error())
	}
	for key, err := range c.ACME.Check("acme.", c.TLS.ACME) {
		fail(true, key, err.Error())
	}
	if err := hlsindex.CheckTarget(c.HLS.Target); err != nil {
		fail(true, "hls.target", err.Error())
	}
	if err := hlsindex.CheckPart(c.HLS.Part); err != nil {
		fail(true, "hls.part", err.Error())
	}
	n := len(c.SRTPassphrase)
	fail(n > 0 && (n < 10 || n > 80), "srt_passphrase", "want 10 to 80 characters")
	return found
}
