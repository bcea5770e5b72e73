package plan

import (
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// Service describes an ingest, an archive, an HLS server or a transcoder.
type Service struct {
	Listen   string // the address for RTMP at an ingest, and otherwise for HTTP; a transcoder has none
	Internal string
	URLs     []string // the public URLs, from which the API makes the addresses of streams
}

// Ingest returns the settings of an ingest.
func (p Plan) Ingest(s Service) Layers {
	return p.service(IngestPart, s).With(Values{"rtmp": s.Listen})
}

// Archive returns the settings of an archive.
func (p Plan) Archive(s Service) Layers {
	l := p.reader(ArchivePart, s).With(Values{"listen": s.Listen})
	l.Defaults["folder"] = p.Folder.Path("recordings")
	p.addMetering(l, ArchivePart)
	return l
}

// HLS returns the settings of an HLS server, which opens recordings at an archive.
func (p Plan) HLS(s, archive Service) Layers {
	l := p.reader(HLSPart, s).With(Values{"listen": s.Listen, "archive.url": "http://" + archive.Listen + "/"})
	p.addMetering(l, HLSPart)
	return l
}

// Transcoder returns the settings of a transcoder.
func (p Plan) Transcoder(s Service) Layers {
	l := p.reader(TranscodePart, s)
	if p.API != "" {
		l.Fixed["session_log.file"] = p.UsageLog(TranscodePart)
	}
	return l
}

// reader returns the settings of a service that may read every broadcast.
func (p Plan) reader(part string, s Service) Layers {
	return p.service(part, s).With(Values{"connect.token_file": p.Folder.Path(state.ClusterToken)})
}

// service returns the settings with which a service reaches the relays and reports to the API.
func (p Plan) service(part string, s Service) Layers {
	l := newLayers(s.Internal, Values{"connect.urls": p.Origins, "tls.cert": nil, "tls.acme": nil})
	p.addTrust(l)
	if part != TranscodePart {
		l.Defaults["trusted_proxies"] = []string{loopback}
	}
	if p.API == "" {
		return l
	}
	if part != TranscodePart {
		l.Defaults["member.urls"] = s.URLs // a CDN may stand in front
	}
	return l.With(Values{
		"api.url": p.API, "api.key_file": p.Folder.Path(state.MeterKey), "member.id": part, "member.region": p.Home,
	})
}
