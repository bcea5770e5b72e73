// Package controlapi is the client of the control API. It ignores fields that it does not know, and works with the APIs of
// earlier releases.
package controlapi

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

	"github.com/moqmesh/moqmesh/internal/text"
)

// Bounds on an answer.
const (
	controlTime  = 30 * time.Second
	controlBytes = 64 << 20
)

// Client calls one control API.
type Client struct {
	Base *url.URL
	Key  string // of an operator or an account
}

// Ask makes a call and decodes its answer into v, unless that is nil.
func (a *Client) Ask(ctx context.Context, method, path, body string, v any) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, controlTime)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, method, strings.TrimRight(a.Base.String(), "/")+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header.Set("Authorization", "Bearer "+a.Key)
	r.Header.Set("Content-Type", "application/json")
	res, err := http.DefaultClient.Do(r)
	if err != nil {
		if about, ok := errors.AsType[*url.Error](err); ok { // without the URL, which may hold user info
			err = about.Err
		}
		return nil, fmt.Errorf("ask %s: %w", a.Base.Host, err)
	}
	defer res.Body.Close()
	doc, err := io.ReadAll(io.LimitReader(res.Body, controlBytes+1))
	switch {
	case err != nil:
		return nil, fmt.Errorf("read the answer of %s: %w", a.Base.Host, err)
	case res.StatusCode/100 != 2:
		return nil, decodeProblem(res.StatusCode, doc)
	case len(doc) > controlBytes:
		return nil, fmt.Errorf("%s answers more than %d bytes", a.Base.Host, controlBytes)
	case v == nil:
		return doc, nil
	}
	if err := json.Unmarshal(doc, v); err != nil {
		return nil, fmt.Errorf("read the answer of %s: %w", a.Base.Host, err)
	}
	return doc, nil
}

// Problem is how the API says what is wrong.
type Problem struct {
	Status int
	Detail string
}

func (p Problem) Error() string { return text.Printable(p.Detail) }

func decodeProblem(status int, doc []byte) error {
	var v struct {
		Detail string
		Errors []string
	}
	_ = json.Unmarshal(doc, &v) // a proxy may answer anything
	p := Problem{status, cmp.Or(v.Detail, http.StatusText(status))}
	if len(v.Errors) > 0 {
		p.Detail += ": " + strings.Join(v.Errors, "; ")
	}
	if status == http.StatusNotFound && p.Detail == "no such call" || strings.Contains(p.Detail, "unexpected property") {
		p.Detail += " (the API may be older than this program)"
	}
	return p
}
