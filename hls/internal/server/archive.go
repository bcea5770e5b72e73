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

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/replay"
)

// openTimeout is how long an archive may take to open a recording, and its announcement to arrive.
const openTimeout = 10 * time.Second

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
func (s *Service) announcedRecording(ctx context.Context, q message.Request) (id string, err error) {
	if id = q.Run; id == "" {
		id = s.host.NewestRun(q.Broadcast)
	}
	if _, err = s.host.LookUp(replay.Path(q.Broadcast, id)); errors.Is(err, message.ErrNotFound) {
		if s.reappears(ctx, runKey{q.Broadcast, id}) {
			return id, nil
		}
		return s.openRecording(ctx, q)
	}
	return id, err
}

// reappears waits for a recording that was being served until a moment ago. See [upstream.ReannounceTime].
func (s *Service) reappears(ctx context.Context, key runKey) bool {
	s.mu.Lock()
	known := len(s.recordings[key]) > 0
	s.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, upstream.ReannounceTime)
	defer cancel()
	return known && s.host.Appears(ctx, key.path())
}

// openRecording has the archive announce the run or the timeline that a request names, or else the newest, and returns the id of a run.
func (s *Service) openRecording(ctx context.Context, q message.Request) (string, error) {
	if s.cfg.Archive.URL == "" {
		return "", message.ErrNotFound
	}
	ctx, cancel := context.WithTimeout(ctx, openTimeout)
	defer cancel()
	id, err := s.askArchive(ctx, q)
	cure := "check archive.url and archive.token_file"
	if err == nil && !s.host.Appears(ctx, replay.Path(q.Broadcast, id)) {
		err = errors.New("its announcement has not arrived")
		cure = "give this server and the archive a connect.token_file from 'moqmesh token sign --cluster'"
	}
	if err != nil && !errors.Is(err, message.ErrNotFound) && !errors.Is(ctx.Err(), context.Canceled) {
		s.host.Warn("archive", "recording not opened", "broadcast", q.Broadcast, "err", err, "cure", cure)
		err = message.ErrArchive
	}
	return id, err
}

func (s *Service) askArchive(ctx context.Context, q message.Request) (string, error) {
	own, err := s.cfg.Archive.token()
	if err != nil {
		return "", err
	}
	u, _ := url.Parse(s.cfg.Archive.URL) // the settings are valid
	u.Path, u.RawPath = strings.TrimSuffix(u.Path, "/")+"/open/"+q.Broadcast, ""
	if q.Run != "" {
		u.RawQuery = "run=" + q.Run
	} else if q.TimelineID != "" {
		u.RawQuery = "timeline=" + q.TimelineID
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, u.String(), nil)
	if err != nil {
		return "", err
	}
	if token := cmp.Or(own, q.Token); token != "" {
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
		return "", message.ErrNotFound
	default:
		return "", fmt.Errorf("the archive answers %s", res.Status)
	}
	var opened struct{ Run string }
	if err := json.NewDecoder(io.LimitReader(res.Body, 64<<10)).Decode(&opened); err != nil || !replay.ValidRun(opened.Run) {
		return "", errors.New("the answer of the archive names no run")
	}
	return opened.Run, nil
}
