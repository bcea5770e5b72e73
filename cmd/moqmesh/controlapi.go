package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/relay/topology"
)

// operatorKeyFile is where the control API on this machine has the keys.
const operatorKeyFile = "MOQMESH_API_OPERATOR_KEY_FILE"

// Bounds on an answer.
const (
	controlTime  = 30 * time.Second
	controlBytes = 64 << 20
)

// controlAPI is a control API, asked as an operator.
type controlAPI struct {
	base *url.URL
	key  string
}

func (c *fleetCall) open() (*controlAPI, error) {
	base, err := text.WebURL(c.api)
	if err != nil {
		return nil, c.flags.wrong("--api is not the http:// or https:// URL of a control API")
	}
	file := cmp.Or(c.key, config.Unwrap(os.Getenv(operatorKeyFile)))
	if file == "" {
		return nil, c.flags.wrong("--key-file is missing")
	}
	b, err := config.ReadFile(file)
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(b)) {
		if line = text.Trim(line); line != "" && line[0] != '#' {
			key, _ := text.KeyWords(line) // a name and a role may follow
			return &controlAPI{base, key}, nil
		}
	}
	return nil, fmt.Errorf("%s holds no key", file)
}

// ask makes a call and decodes its answer into v, unless that is nil.
func (a *controlAPI) ask(ctx context.Context, method, path, body string, v any) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, controlTime)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, method, strings.TrimRight(a.base.String(), "/")+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header.Set("Authorization", "Bearer "+a.key)
	r.Header.Set("Content-Type", "application/json")
	res, err := http.DefaultClient.Do(r)
	if err != nil {
		if about, ok := errors.AsType[*url.Error](err); ok { // without the URL, which may hold user info
			err = about.Err
		}
		return nil, fmt.Errorf("ask %s: %w", a.base.Host, err)
	}
	defer res.Body.Close()
	doc, err := io.ReadAll(io.LimitReader(res.Body, controlBytes+1))
	switch {
	case err != nil:
		return nil, fmt.Errorf("read the answer of %s: %w", a.base.Host, err)
	case res.StatusCode/100 != 2:
		return nil, decodeProblem(res.StatusCode, doc)
	case len(doc) > controlBytes:
		return nil, fmt.Errorf("%s answers more than %d bytes", a.base.Host, controlBytes)
	case v == nil:
		return doc, nil
	}
	if err := json.Unmarshal(doc, v); err != nil {
		return nil, fmt.Errorf("read the answer of %s: %w", a.base.Host, err)
	}
	return doc, nil
}

// problem is how the API says what is wrong.
type problem struct {
	Status int
	Detail string
}

func (p problem) Error() string { return topology.Printable(p.Detail) }

func decodeProblem(status int, doc []byte) error {
	var v struct {
		Detail string
		Errors []string
	}
	json.Unmarshal(doc, &v) // a proxy may answer anything
	p := problem{status, cmp.Or(v.Detail, http.StatusText(status))}
	if len(v.Errors) > 0 {
		p.Detail += ": " + strings.Join(v.Errors, "; ")
	}
	return p
}
