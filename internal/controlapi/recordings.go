package controlapi

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/httpclient"
)

// Recordings returns those of a stream, or of an account if stream is "". scope is "" for the account of the key.
func (a *Client) Recordings(ctx context.Context, scope, stream string) ([]apitypes.ListedRecording, error) {
	return a.recordings(ctx, url.Values{"scope": {scope}, "stream": {stream}})
}

func (a *Client) recordings(ctx context.Context, q url.Values) ([]apitypes.ListedRecording, error) {
	all := []apitypes.ListedRecording{}
	for {
		page, _, err := call[apitypes.RecordingPage](ctx, a, http.MethodGet, "/v1/recordings?"+q.Encode(), nil)
		if all = append(all, page.Recordings...); err != nil || page.Next == "" || page.Next == q.Get("after") {
			return all, err
		}
		q.Set("after", page.Next)
	}
}

// DeleteRecording has archives delete one.
func (a *Client) DeleteRecording(ctx context.Context, id string) (apitypes.DeletedRecordings, []byte, error) {
	return call[apitypes.DeletedRecordings](ctx, a, http.MethodDelete, "/v1/recordings/"+url.PathEscape(id), nil)
}

// DeleteRecordings has archives delete what it has recorded so far.
func (r Resource[T]) DeleteRecordings(ctx context.Context) (apitypes.DeletedRecordings, []byte, error) {
	return call[apitypes.DeletedRecordings](ctx, r.api, http.MethodDelete, r.path+"/recordings", nil)
}

// Archives returns those that have reported.
func (a *Client) Archives(ctx context.Context) ([]apitypes.Archive, []byte, error) {
	v, doc, err := call[struct{ Archives []apitypes.Archive }](ctx, a, http.MethodGet, "/v1/archives", nil)
	return v.Archives, doc, err
}

// ForgetArchive is ForgetService with recordings, by the call that releases up to 0.4.0 have too.
func (a *Client) ForgetArchive(ctx context.Context, id string) error {
	return a.do(ctx, http.MethodDelete, "/v1/archives/"+url.PathEscape(id))
}

// Clip returns addresses of a recording.
func (a *Client) Clip(ctx context.Context, id string, fields Fields) (apitypes.Clip, []byte, error) {
	return call[apitypes.Clip](ctx, a, http.MethodPost, "/v1/recordings/"+url.PathEscape(id)+"/clip", fields)
}

// SetRecordingPublic opens a recording to the anonymous viewers of its stream, or closes it.
func (a *Client) SetRecordingPublic(ctx context.Context, id string, public bool) error {
	_, err := a.Send(ctx, http.MethodPatch, "/v1/recordings/"+url.PathEscape(id), Fields{"public": public})
	return err
}

// SetRecordingsPublic opens or closes all that the stream has recorded so far.
func (r StreamResource) SetRecordingsPublic(ctx context.Context, public bool) error {
	_, err := r.api.Send(ctx, http.MethodPatch, r.path+"/recordings", Fields{"public": public})
	return err
}

// ClipFiles asks the archive of a clip which files it takes, and returns them with absolute addresses. The archive reads the whole
// clip for that, so only ctx bounds the call.
func (a *Client) ClipFiles(ctx context.Context, clip apitypes.Clip) ([]apitypes.ClipFile, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, clip.Files, nil)
	if err != nil {
		return nil, errors.New("the clip has no list of files")
	}
	res, err := (&http.Client{Transport: cmp.Or[http.RoundTripper](a.Transport, httpclient.Default)}).Do(r)
	if err != nil {
		return nil, fmt.Errorf("ask %s: %w", r.URL.Host, errors.Unwrap(err)) // without the URL, which has the token
	}
	defer func() { _ = res.Body.Close() }() // it was only read
	if res.StatusCode != http.StatusOK {
		reason, _ := io.ReadAll(io.LimitReader(res.Body, maxDetail))
		return nil, fmt.Errorf("%s answers %d: %s", r.URL.Host, res.StatusCode, bytes.TrimSpace(reason))
	}
	var list apitypes.ClipFiles
	if err := json.NewDecoder(io.LimitReader(res.Body, defaultMaxAnswer)).Decode(&list); err != nil {
		return nil, fmt.Errorf("read the answer of %s: %w", r.URL.Host, err)
	}
	base, _, _ := strings.Cut(clip.Files, "?")
	for i, f := range list.Files {
		list.Files[i].URL, list.Files[i].Download = base+f.URL, base+f.Download
	}
	return list.Files, nil
}
