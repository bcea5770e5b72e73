package web

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/accountuse"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// These pages answer a form, so they do not update themselves.
var (
	createPage    = newPageWith("create", "", "", "usage.css", "setup.css", "dashboard.css")
	keyPage       = newPageWith("key", text("copy.js"), "frame-src 'self'", "usage.css", "setup.css", "dashboard.css")
	recordingPage = newPageWith("recording", text("recording.js"), "media-src https: http:; connect-src https: http:", "usage.css", "setup.css", "dashboard.css")
)

// setupDesk is implemented by a [Desk] that can create streams, and reach their keys and recordings.
type setupDesk interface {
	OriginRegions() []string
	Setup(ctx context.Context, stream string) (*accountuse.Setup, error)
	AddStream(ctx context.Context, v accountuse.NewStream) (apitypes.Stream, error)
	// ChangeStream takes fields of PATCH /v1/streams/{id}.
	ChangeStream(ctx context.Context, stream string, fields map[string]any) error
	// RemoveStream keeps or deletes the stream's recordings; "" = it is refused if there are any.
	RemoveStream(ctx context.Context, stream, recordings string) error
	// KeptTimelines lists the recordings of deleted streams and accounts; scope "" = of all accounts.
	KeptTimelines(ctx context.Context, scope, after string) (apitypes.TimelinePage, error)
	// Link seats a viewer; subject "" = a random one.
	Link(ctx context.Context, stream, subject string, life time.Duration) (accountuse.Link, error)
	AddKey(ctx context.Context, stream string) (apitypes.Stream, error)
	RemoveKey(ctx context.Context, stream, key string) error
	ViewerToken(ctx context.Context, stream string) (string, error)
	Clip(ctx context.Context, timeline string) (apitypes.Clip, error)
	IncompleteRuns(ctx context.Context, timeline string) ([]apitypes.ListedRecording, error)
	RunClip(ctx context.Context, run, from string) (apitypes.Clip, error)
	RemoveTimeline(ctx context.Context, stream, timeline string) error
	SetTimelinePublic(ctx context.Context, stream, timeline string, public bool) error
}

func (o *operator) handleSetup(mux *http.ServeMux) {
	mux.HandleFunc("POST /operator/add-stream", o.form(o.addStream))
	mux.HandleFunc("POST /operator/change-stream", o.form(o.changeStream))
	mux.HandleFunc("POST /operator/remove-stream", o.form(o.removeStream))
	mux.HandleFunc("POST /operator/link", o.form(o.showLink))
	mux.HandleFunc("POST /operator/add-key", o.form(o.addKey))
	mux.HandleFunc("POST /operator/remove-key", o.form(removal(o.setup.RemoveKey, "keys")))
	mux.HandleFunc("POST /operator/watch", o.form(o.watch))
	mux.HandleFunc("POST /operator/recording", o.form(o.showRecording))
	mux.HandleFunc("POST /operator/remove-recording", o.form(removal(o.setup.RemoveTimeline, "recordings")))
	mux.HandleFunc("GET /operator/kept", o.showKept)
	mux.HandleFunc("POST /operator/remove-kept", o.form(o.removeKept))
	mux.HandleFunc("POST /operator/change-recording", o.form(o.changeRecording))
}

func (o *operator) addStream(w http.ResponseWriter, r *http.Request) error {
	f := r.PostForm
	entered := accountuse.NewStream{
		Scope: strings.TrimSpace(f.Get("scope")), Namespace: strings.TrimSpace(f.Get("namespace")),
		Public: f.Has("public"), Record: f.Has("record"), Rewind: f.Has("rewind"), Transcode: f.Has("transcode"), Region: f.Get("region"),
	}
	made, err := o.setup.AddStream(r.Context(), entered)
	if err == nil {
		o.showKey(w, r, made)
		return nil
	}
	v := streamsView{dashboard: o.dashboard(r, createPage, "streams"), Entered: entered, Refusal: err.Error()}
	if v.Acts {
		o.addCreation(r, &v)
	}
	if v.Owners == nil { // there is no form to show again
		return err
	}
	createPage.serveWithStatus(w, http.StatusConflict, v)
	return nil
}

func (o *operator) addKey(w http.ResponseWriter, r *http.Request) error {
	made, err := o.setup.AddKey(r.Context(), r.PostForm.Get("stream"))
	if err == nil {
		o.showKey(w, r, made)
	}
	return err
}

func (o *operator) showKey(w http.ResponseWriter, r *http.Request, made apitypes.Stream) {
	keyPage.serve(w, struct {
		heading
		Setup *setupView
	}{o.heading(keyPage, "streams", nil), o.viewOf(r, &accountuse.Setup{Stream: made})})
}

// removal returns the handler that removes something of a stream, and leads back to a section of its page.
func removal(remove func(ctx context.Context, stream, id string) error, section string) func(http.ResponseWriter, *http.Request) error {
	return func(w http.ResponseWriter, r *http.Request) error {
		stream := r.PostForm.Get("stream")
		return redirect(w, "streams?id="+url.QueryEscape(stream)+"#"+section, remove(r.Context(), stream, r.PostForm.Get("item")))
	}
}

func (o *operator) changeRecording(w http.ResponseWriter, r *http.Request) error {
	stream := r.PostForm.Get("stream")
	err := o.setup.SetTimelinePublic(r.Context(), stream, r.PostForm.Get("item"), r.PostForm.Has("public"))
	return redirect(w, "streams?id="+url.QueryEscape(stream)+"#recordings", err)
}

func (o *operator) watch(w http.ResponseWriter, r *http.Request) error {
	stream := r.PostForm.Get("stream")
	token, err := o.setup.ViewerToken(r.Context(), stream)
	return redirect(w, "../watch/"+url.PathEscape(stream)+"#token="+token, err)
}

// recordingView is the data of recording.html.
type recordingView struct {
	heading
	apitypes.Clip
	ID, Stream string
	Incomplete []apitypes.ListedRecording // the runs whose end the timeline lacks
}

// showRecording plays a timeline, or with the field "from" the end of a run.
func (o *operator) showRecording(w http.ResponseWriter, r *http.Request) (err error) {
	v := recordingView{heading: o.heading(recordingPage, "streams", nil), ID: r.PostForm.Get("item"), Stream: r.PostForm.Get("stream")}
	if from := r.PostForm.Get("from"); from != "" {
		v.Clip, err = o.setup.RunClip(r.Context(), v.ID, from)
	} else {
		v.Clip, err = o.setup.Clip(r.Context(), v.ID)
		if err == nil {
			v.Incomplete, err = o.setup.IncompleteRuns(r.Context(), v.ID)
		}
	}
	if err == nil {
		recordingPage.serve(w, v)
	}
	return err
}

// setupView is the data of the templates in setup.html.
type setupView struct {
	*accountuse.Setup
	Acts    bool
	Regions []string // to choose from
	api     string   // public URL, with a slash at the end
}

func (o *operator) viewOf(r *http.Request, s *accountuse.Setup) *setupView {
	v := &setupView{Setup: s, Acts: o.acts(r), Regions: o.setup.OriginRegions(), api: strings.TrimSuffix(s.Watch, "watch/"+s.ID)}
	if v.api == "" { // public_url is not set
		if v.api = "https://" + r.Host + "/"; r.TLS == nil {
			v.api = "http://" + r.Host + "/"
		}
	}
	return v
}

// field is a text to copy. One without a text is not shown.
type field struct{ ID, Label, Text string }

// Complete reports whether the text works as it is, without a key in place of a placeholder.
func (f field) Complete() bool { return !strings.Contains(f.Text, apitypes.KeyPlaceholder) }

// HasIngest reports whether any ingest has told the API its address.
func (v setupView) HasIngest() bool { return v.Ingest != apitypes.IngestAddresses{} }

// Publishing returns the settings for encoders. OBS takes the key apart from the rest of an RTMP address.
func (v setupView) Publishing() []field {
	server := func(address string) string { return address[:max(strings.LastIndexByte(address, '/'), 0)] }
	fields := []field{
		{"server", "OBS server", server(cmp.Or(v.Ingest.RTMPS, v.Ingest.RTMP))},
		{"key", "Stream key", v.Key}, {"srt", "SRT", v.Ingest.SRT}, {"whip", "WHIP", v.Ingest.WHIP},
	}
	if v.Ingest.RTMPS != "" {
		fields = append(fields, field{"server-plain", "Server without TLS, which exposes the key", server(v.Ingest.RTMP)})
	}
	return fields
}

// Length returns how long the media of a timeline lasts.
func (setupView) Length(t apitypes.Timeline) string { return span(int(t.Length().Seconds())) }
