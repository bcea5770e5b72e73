package democmd

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"

	"github.com/moqmesh/moqmesh/internal/launch"
	"github.com/moqmesh/moqmesh/internal/up"
	"github.com/moqmesh/moqmesh/internal/up/parts"
	"github.com/moqmesh/moqmesh/internal/up/plan"
)

// demoService is a service that the demo runs.
type demoService struct {
	name, part string
	settings   plan.Layers
	readyURL   string
}

// startServices starts the services at both origins, and waits until they are ready.
func (d *demoRun) startServices(ctx context.Context) error {
	var all []parts.Part
	for _, s := range d.services(ctx) {
		if err := d.write(s.part, s.settings); err != nil {
			return err
		}
		all = append(all, parts.Part{Name: s.name, File: s.part, Program: "moqmesh-" + s.part, Ready: launch.Serves(s.readyURL)})
	}
	return d.start(ctx, all...)
}

// services returns the services that can run, and tells the user why the others cannot.
func (d *demoRun) services(ctx context.Context) []demoService {
	d.archive.URLs = []string{"http://" + d.archive.Listen + "/"}
	d.hls.URLs = []string{d.address(true) + "hls/"}
	d.ingest.URLs = []string{"rtmp://" + d.ingest.Listen}
	archive := d.plan.Archive(d.archive).With(plan.Values{"retention.age": "1h", "retention.min_free": "8MB", "retention.ring_buffer": true})
	hls := d.plan.HLS(d.hls, d.archive).With(plan.Values{
		"limits.memory": "64MiB",
		"auth.public":   []string{d.mesh.Broadcast + "/**", d.mesh.Broadcast + "/.rewind/*"}, // the film's recording needs no token either
	})
	all := []demoService{
		{"archive", plan.ArchivePart, archive, "http://" + d.archive.Internal + "/ready"},
		{"HLS server", plan.HLSPart, hls, "http://" + d.hls.Internal + "/ready"},
	}
	for _, s := range []demoService{
		{"ingest", plan.IngestPart, d.plan.Ingest(d.ingest), "http://" + d.ingest.Internal + "/ready"},
		{"transcoder", plan.TranscodePart, d.plan.Transcoder(d.transcoder), "http://" + d.transcoder.Internal + "/health"},
	} {
		if problem := d.problem(ctx, s); problem == "" {
			all = append(all, s)
		} else if ctx.Err() == nil {
			_, _ = fmt.Fprintf(d.notices, "Running without the %s: %s\n", s.name, problem)
		}
	}
	return all
}

// problem returns why a service cannot run; "" = it can.
func (d *demoRun) problem(ctx context.Context, s demoService) string {
	if !d.installed(s.part) {
		return "moqmesh-" + s.part + " is missing from " + d.bin
	}
	if s.part == plan.TranscodePart {
		return up.FFmpegProblem(ctx, s.settings)
	}
	return ""
}

// installed reports whether the program of a part is in the folder of programs.
func (d *demoRun) installed(part string) bool {
	_, err := exec.LookPath(filepath.Join(d.bin, "moqmesh-"+part))
	return err == nil
}

// hlsPath is where the page's server has the film as HLS.
func (d *demoRun) hlsPath() string { return "hls/" + d.mesh.Broadcast + "/index.m3u8" }
