package services

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/thumbnail"
)

// Directory makes the addresses that customers use.
type Directory struct {
	rtmp, rtmps, srt, whip, hls string    // without a slash at the end; "" = there is none
	archives                    []archive // the best first
	transcoder                  bool      // there is one that is not down
}

type archive struct{ id, url string }

// Directory chooses a service for each protocol: one that is not down, then one in the home region, then the first by id.
// So addresses stay the same from call to call. An ingest in the region near, unless that is "", comes before one at home.
func (all States) Directory(home, near string) (d Directory) {
	rank := func(s State) (n int) {
		if s.Status == fleet.Down {
			n += 4
		}
		if near == "" || s.Region != near || s.Kind != apitypes.IngestService {
			n += 2
		}
		if s.Region != home {
			n++
		}
		return n
	}
	for _, s := range slices.SortedStableFunc(slices.Values(all), func(a, b State) int { return rank(a) - rank(b) }) {
		switch s.Kind {
		case apitypes.IngestService:
			d.rtmp, d.rtmps = cmp.Or(d.rtmp, s.base("/live", "rtmp")), cmp.Or(d.rtmps, s.base("/live", "rtmps"))
			d.srt, d.whip = cmp.Or(d.srt, s.base("", "srt")), cmp.Or(d.whip, s.base("/whip", "https", "http"))
		case apitypes.HLSService:
			d.hls = cmp.Or(d.hls, s.base("", "https", "http"))
		case apitypes.TranscodeService:
			d.transcoder = d.transcoder || s.Status != fleet.Down
		case apitypes.ArchiveService:
			if base := s.base("", "https", "http"); base != "" {
				d.archives = append(d.archives, archive{s.Archive, base})
			}
		}
	}
	return d
}

// base returns the first URL of a service with one of the schemes. If that has no path, it gets the usual one.
func (s State) base(usualPath string, schemes ...string) string {
	for _, address := range s.URLs {
		if u, ok := apitypes.ParseServiceURL(address); ok && slices.Contains(schemes, u.Scheme) {
			u.Path = cmp.Or(strings.TrimRight(u.Path, "/"), usualPath)
			return u.String()
		}
	}
	return ""
}

func extend(base, rest string) string {
	if base == "" {
		return ""
	}
	return base + rest
}

func escapePath(path string) string { return (&url.URL{Path: path}).EscapedPath() }

// Ingest returns where an encoder with a stream key publishes.
func (d Directory) Ingest(key string) apitypes.IngestAddresses {
	return apitypes.IngestAddresses{
		RTMP: extend(d.rtmp, "/"+key), RTMPS: extend(d.rtmps, "/"+key), SRT: extend(d.srt, "?streamid="+key), WHIP: extend(d.whip, "/"+key),
	}
}

// HLS returns the playlist of a broadcast or replay, with a token unless that is ""; "" = there is no HLS server.
func (d Directory) HLS(path, token string) string { return d.atHLS(path, token, "index.m3u8") }

// Thumbnail is HLS for the JPEG of a live broadcast.
func (d Directory) Thumbnail(path, token string) string { return d.atHLS(path, token, thumbnail.File) }

// HasTranscoder reports whether the fleet has a transcoder that is not down. Without one there are no thumbnails.
func (d Directory) HasTranscoder() bool { return d.transcoder }

func (d Directory) atHLS(path, token, file string) string {
	if token != "" {
		path = "t/" + token + "/" + path
	}
	return extend(d.hls, "/"+escapePath(path)+"/"+file)
}

// Clip returns where one of some archives cuts clips of a broadcast, without the query; "" = none has an address.
func (d Directory) Clip(archives []string, broadcast string) string {
	for _, a := range d.archives {
		if slices.Contains(archives, a.id) {
			return a.url + "/clip/" + escapePath(broadcast)
		}
	}
	return ""
}
