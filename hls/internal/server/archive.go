package server

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/replay"
)

// openTimeout is how long an archive may take to open a recording, and its announcement to arrive.
const openTimeout = 10 * time.Second

// reannounceTime is how long that announcement may be missing while it is replaced.
const reannounceTime = 500 * time.Millisecond

// maxArchiveConns bounds the connections to the archive. Further requests wait, within openTimeout.
const maxArchiveConns = 64

func newArchiveClient() *http.Client {
	client := &http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	if usual, ok := http.DefaultTransport.(*http.Transport); ok {
		bounded := usual.Clone()
		bounded.MaxConnsPerHost, client.Transport = maxArchiveConns, bounded
	}
	return client
}

// announcedRecording returns the id of the recording that a request is for, once the relays announce it.
func (s *Service) announcedRecording(ctx context.Context, q request) (id string, err error) {
	if id = q.run; id == "" {
		id = s.newestRun(q.broadcast)
	}
	if _, err = s.lookUp(replay.Path(q.broadcast, id)); errors.Is(err, errNotFound) {
		if s.reappears(ctx, runKey{q.broadcast, id}) {
			return id, nil
		}
		return s.openRecording(ctx, q.broadcast, q.run, q.token)
	}
	return id, err
}

// reappears waits for a recording that was being served until a moment ago. A run that goes on after its end gets a new
// announcement, which relays may pass on as an end and a start.
func (s *Service) reappears(ctx context.Context, key runKey) bool {
	s.mu.Lock()
	served := key.recording != "" && len(s.runs[key]) > 0
	s.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, reannounceTime)
	defer cancel()
	return served && s.origin.Appears(ctx, key.path(), everything)
}

// openRecording has the archive announce a run, the newest for "", and returns its id.
func (s *Service) openRecording(ctx context.Context, broadcast, id, token string) (string, error) {
	if s.cfg.Archive.URL == "" {
		return "", errNotFound
	}
	ctx, cancel := context.WithTimeout(ctx, openTimeout)
	defer cancel()
	id, err := s.askArchive(ctx, broadcast, id, token)
	cure := "check archive.url and archive.token_file"
	if err == nil && !s.origin.Appears(ctx, replay.Path(broadcast, id), everything) {
		err = errors.New("its announcement has not arrived")
		cure = "give this server and the archive a connect.token_file from 'moqmesh token sign --cluster'"
	}
	if err != nil && !errors.Is(err, errNotFound) && !errors.Is(ctx.Err(), context.Canceled) {
		s.warn("archive", "recording not opened", "broadcast", broadcast, "err", err, "cure", cure)
		err = errArchive
	}
	return id, err
}

func (s *Service) askArchive(ctx context.Context, broadcast, id, token string) (string, error) {
	own, err := s.cfg.Archive.token()
	if err != nil {
		return "", err
	}
	u, _ := url.Parse(s.cfg.Archive.URL) // the settings are valid
	u.Path, u.RawPath = strings.TrimSuffix(u.Path, "/")+"/open/"+broadcast, ""
	if id != "" {
		u.RawQuery = "run=" + id
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, u.String(), nil)
	if err != nil {
		return "", err
	}
	if token = cmp.Or(own, token); token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	res, err := s.client.Do(req)
	if err != nil {
		return "", err
	}
	defer func() { _ = res.Body.Close() }()
	switch res.StatusCode {
	case http.StatusOK:
	case http.StatusNotFound:
		if res.Header.Get(apitypes.ArchiveHeader) == "" {
			return "", errors.New("the server at archive.url is not an archive")
		}
		return "", errNotFound
	default:
		return "", fmt.Errorf("the archive answers %s", res.Status)
	}
	var opened struct{ Run string }
	if err := json.NewDecoder(io.LimitReader(res.Body, 64<<10)).Decode(&opened); err != nil || !replay.ValidRun(opened.Run) {
		return "", errors.New("the answer of the archive names no run")
	}
	return opened.Run, nil
}
