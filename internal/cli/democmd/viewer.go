package democmd

import (
	"context"
	"fmt"
	"os"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/up/parts"
)

// The demo has a viewer of its own far from the publisher, so that the film crosses between regions wherever the page
// plays it.
const (
	viewerRelay = "us-edge"
	viewerToken = "viewer.jwt"
)

// seatViewer gets the token of that viewer, and notes how to start it.
func (d *demoRun) seatViewer(ctx context.Context, api *controlapi.Client, film place, scope string) error {
	token, err := api.Stream(film.stream).ViewerToken(ctx, controlapi.Fields{"subject": "demo-viewer", "ttl_s": 86400})
	if err != nil {
		return fmt.Errorf("get a viewer's token: %w", err)
	}
	d.viewer = parts.Part{Name: "viewer", File: "viewer", Program: d.self, Args: []string{
		"subscribe", d.relay(viewerRelay).URL + scope, "--name", film.Broadcast, "--media", "--output", os.DevNull,
		"--jwt-file", d.file(viewerToken), "--renew-at", d.plan.API, "--tls-fingerprint", d.plan.Fingerprint,
	}}
	return d.plan.Folder.Write(viewerToken, token)
}

// viewerRunner returns a runner whose failure does not end the demo, since the operator's page can disconnect the viewer.
func (d *demoRun) viewerRunner() *parts.Runner {
	return &parts.Runner{
		Dir: d.dir, Logs: d.dir, Policy: d.runner.Policy, Echo: d.runner.Echo,
		Failed: func(err error) { _, _ = fmt.Fprintf(d.notices, "Running without the viewer: %v\n", err) },
	}
}
