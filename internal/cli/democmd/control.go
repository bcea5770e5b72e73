package democmd

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/demo"
	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/state"
	"github.com/moqmesh/moqmesh/relay/admin"
	"github.com/moqmesh/moqmesh/token"
)

// demoPatience is how long the demo waits until the relays know its account.
const demoPatience = 30 * time.Second

// openStream makes an account with streams for everybody, for the film and for a visitor's camera, and the publisher's file.
// It returns the id of the first once all relays know the account.
func (d *demoRun) openStream(ctx context.Context) (id string, err error) {
	key, err := d.plan.Folder.Read(state.OperatorKey)
	if err != nil {
		return "", err
	}
	api := controlapi.Client{Base: &url.URL{Scheme: "http", Host: d.api}, Key: key}
	account, _, err := api.AddAccount(ctx, map[string]any{"name": "demo", "max_transcoded_streams": nil})
	if err != nil {
		return "", fmt.Errorf("open an account: %w", err)
	}
	api.Key = account.Key
	film, err := openPublic(ctx, &api, "demo", true)
	if err != nil {
		return "", err
	}
	d.mesh.Broadcast = account.Scope + "/" + film.Broadcast
	spare := "https://" + d.relay("us-origin").Listen + "/" + account.Scope
	if err := d.plan.Folder.Write("publisher.jwt", film.Token); err != nil {
		return "", err
	}
	publisher := plan.Values{
		"url": film.URL, "also": []string{spare}, "broadcast": film.Broadcast,
		"token_file": d.file("publisher.jwt"), "tls_fingerprints": []string{d.plan.Fingerprint},
	}
	if err := d.write("publisher", plan.Layers{Fixed: publisher}); err != nil {
		return "", err
	}
	if err := d.seatViewer(ctx, &api, film, account.Scope); err != nil {
		return "", err
	}
	camera, err := openPublic(ctx, &api, "camera", false)
	if err != nil {
		return "", err
	}
	at := strings.TrimSuffix(camera.URL, "/") + "/" + camera.Broadcast
	d.camera = &demo.Camera{Stream: camera.stream, URL: at, Also: spare + "/" + camera.Broadcast, Token: camera.Token, Certificate: camera.RelayCertSHA256, Share: d.address(true)}
	if d.installed(plan.IngestPart) {
		if err := d.openEncoderStream(ctx, &api); err != nil {
			return "", fmt.Errorf("open a stream for encoders: %w", err)
		}
	}
	return film.stream, d.awaitAccount(ctx, account.Scope)
}

// openEncoderStream makes a transcoded stream for the user's own encoder, and notes its addresses.
func (d *demoRun) openEncoderStream(ctx context.Context, api *controlapi.Client) error {
	stream, _, err := api.AddStream(ctx, "", controlapi.Fields{"namespace": "encoder", "public": true, "transcode": true})
	if err != nil {
		return err
	}
	doc, err := api.Stream(stream.ID).AddKey(ctx, "moqmesh demo")
	if err != nil {
		return err
	}
	var made struct{ Key string }
	if err := json.Unmarshal(doc, &made); err != nil {
		return err
	}
	d.encoder = encoderURLs{RTMP: "rtmp://" + d.ingest.Listen + "/live/" + made.Key, Watch: stream.Watch}
	return nil
}

// place is where a stream is published, and with which token.
type place struct {
	stream string // id
	apitypes.PublisherAnswerBody
}

// openPublic makes a stream for everybody.
func openPublic(ctx context.Context, api *controlapi.Client, namespace string, record bool) (p place, err error) {
	fields := controlapi.Fields{"namespace": namespace, "public": true, "rewind": true, "record": record}
	stream, _, err := api.AddStream(ctx, "", fields)
	if err != nil {
		return p, fmt.Errorf("open a stream: %w", err)
	}
	p.stream = stream.ID
	if p.PublisherAnswerBody, _, err = api.Stream(stream.ID).PublisherToken(ctx, map[string]any{"ttl_s": 604800}); err != nil {
		return p, fmt.Errorf("get a publisher's token: %w", err)
	}
	return p, nil
}

// awaitAccount waits until the agents have told all relays of an account.
func (d *demoRun) awaitAccount(ctx context.Context, scope string) error {
	key, err := d.plan.Folder.Read(state.AdminKey)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, demoPatience, fmt.Errorf("the relays were not told of the account within %v", demoPatience))
	defer cancel()
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for _, r := range d.relays {
		port := admin.Client{URL: "http://" + r.Admin, Key: func() string { return key }}
		for !d.knows(ctx, r, port, scope) {
			select {
			case <-tick.C:
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}
	}
	return nil
}

// knows says whether a relay uses a scope file that has the account.
func (d *demoRun) knows(ctx context.Context, r *demoRelay, port admin.Client, scope string) bool {
	text, err := d.plan.Folder.Read(state.ScopeFile(r.Name))
	if err != nil {
		return false
	}
	file, err := token.ParseScopeFile([]byte(text))
	if err != nil {
		return false
	}
	_, listed := file.Scopes[scope]
	current, err := port.State(ctx)
	return err == nil && listed && current.ScopeRev >= file.Rev
}
