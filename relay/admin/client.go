package admin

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
)

// maxAnswer bounds the size of an answer: it fits the token ids of 200,000 sessions.
const maxAnswer = 8 << 20

// ErrKey means that the port has another key than [Client.Key].
var ErrKey = errors.New("the key of the admin port is missing or wrong")

// Client is a client of the admin port. Its methods may be called concurrently.
type Client struct {
	// URL is the address of the port, such as "http://127.0.0.1:4480".
	URL string
	// Key returns the key of the port. It is called for each request.
	Key func() string
	// HTTP makes the requests. Nil means http.DefaultClient; callers bound the time by the context.
	HTTP *http.Client
}

// State returns the state of the relay.
func (c *Client) State(ctx context.Context) (s State, err error) {
	return s, c.do(ctx, http.MethodGet, "state", nil, &s)
}

// CloseTokens ends the sessions of these token ids; there may be more than MaxIDs.
func (c *Client) CloseTokens(ctx context.Context, ids []string) (closed int, err error) {
	for len(ids) > 0 {
		n := min(len(ids), MaxIDs)
		var reply closeReply
		if err := c.do(ctx, http.MethodPost, "close", closeRequest{IDs: ids[:n]}, &reply); err != nil {
			return closed, err
		}
		closed, ids = closed+reply.Closed, ids[n:]
	}
	return closed, nil
}

// Cordon refuses new viewers while it is on.
func (c *Client) Cordon(ctx context.Context, on bool) error {
	return c.do(ctx, http.MethodPost, "cordon", cordon{On: &on}, new(cordon))
}

func (c *Client) do(ctx context.Context, method, call string, in, out any) error {
	at, err := url.JoinPath(c.URL, "v1", call)
	if err != nil {
		return errors.New("admin port: not a URL")
	}
	var body io.Reader
	if in != nil {
		b, err := json.Marshal(in)
		if err != nil {
			return fmt.Errorf("admin port: %w", err)
		}
		body = bytes.NewReader(b)
	}
	req, err := http.NewRequestWithContext(ctx, method, at, body)
	if err != nil {
		return fmt.Errorf("admin port: %w", err)
	}
	req.Header.Set("Authorization", "Bearer "+c.Key())
	res, err := cmp.Or(c.HTTP, http.DefaultClient).Do(req)
	if err != nil {
		return fmt.Errorf("admin port: %w", err)
	}
	defer res.Body.Close()
	got, err := io.ReadAll(io.LimitReader(res.Body, maxAnswer+1))
	switch {
	case err != nil:
		return fmt.Errorf("admin port: %w", err)
	case res.StatusCode == http.StatusUnauthorized:
		return fmt.Errorf("admin port: status %d: %w", res.StatusCode, ErrKey)
	case res.StatusCode != http.StatusOK:
		return fmt.Errorf("admin port: status %d%s", res.StatusCode, reason(got))
	case len(got) > maxAnswer:
		return fmt.Errorf("admin port: an answer of more than %d bytes", maxAnswer)
	}
	if err := json.Unmarshal(got, out); err != nil {
		return fmt.Errorf("admin port: not an answer of a relay: %w", err)
	}
	return nil
}

// reason returns the error in an answer, if it has one.
func reason(body []byte) string {
	var p problem
	if json.Unmarshal(body, &p) != nil || p.Error == "" || strings.ContainsAny(p.Error, "\r\n") {
		return ""
	}
	return ": " + p.Error
}
