// Package meterbench measures what metering and usage reports cost the control API of a large, simulated fleet.
package meterbench

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/launch"
	"github.com/moqmesh/moqmesh/internal/ports"
	"github.com/moqmesh/moqmesh/internal/timing"
)

const (
	regions = 10
	// timeout bounds the API's start and each call of an agent. A slow answer is no failure of the benchmark.
	timeout = 2 * time.Minute
)

// Config describes a control API and its fleet.
type Config struct {
	// Program is the path of moqmesh-control.
	Program string
	// CPUs are the API's processors, as taskset takes them; "" = those of the caller.
	CPUs string
	// Store is the URL of an empty PostgreSQL database; "" = SQLite.
	Store string
	// Size is the number of relays, and of accounts with one stream each. It is a multiple of 10.
	Size int
}

// Fleet is a running control API, with accounts and streams.
type Fleet struct {
	// Postponed counts the calls of agents that the API had no time for, and answered with 503.
	Postponed atomic.Int64

	api             *launch.Process
	operator, agent controlapi.Client
	nodes           []string
	streams         []controlapi.Stream
}

// With starts a control API on loopback, calls use, and stops the API.
func With(ctx context.Context, cfg Config, use func(*Fleet) error) error {
	dir, err := os.MkdirTemp("", "moqmesh-bench-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	addrs, err := ports.Free("127.0.0.1", 2)
	if err != nil {
		return err
	}
	base := &url.URL{Scheme: "http", Host: addrs[0]}
	transport := &http.Transport{MaxIdleConnsPerHost: 3 * cfg.Size}
	defer transport.CloseIdleConnections()
	f := &Fleet{
		operator: controlapi.Client{Base: base, Transport: transport, Key: "ok_" + rand.Text()},
		agent:    controlapi.Client{Base: base, Transport: transport, Key: rand.Text()},
	}
	if err := f.start(ctx, cfg, dir, addrs[1]); err != nil {
		return err
	}
	defer f.api.Kill()
	if err := f.api.Await(ctx, timeout, launch.Listens(base.Host)); err != nil {
		return err
	}
	if err := f.addAccounts(ctx); err != nil {
		return f.api.Explain(err)
	}
	return f.api.Explain(use(f))
}

func (f *Fleet) start(ctx context.Context, cfg Config, dir, internalAddr string) (err error) {
	file := func(name, content string) string {
		path := filepath.Join(dir, name)
		err = errors.Join(err, os.WriteFile(path, []byte(content), 0o600))
		return path
	}
	cmd := launch.Pinned(ctx, cfg.CPUs, cfg.Program,
		"--listen", f.operator.Base.Host,
		"--internal-listen", internalAddr,
		"--store", cmp.Or(cfg.Store, filepath.Join(dir, "control.db")),
		"--fleet-file", file("fleet.json", f.addNodes(cfg.Size)),
		"--operator-key-file", file("operator.key", f.operator.Key),
		"--meter-key-file", file("meter.key", f.agent.Key))
	if err != nil {
		return err
	}
	f.api, err = launch.Start("the control API", cmd)
	return err
}

// addNodes spreads relays over the regions, and returns their fleet file.
func (f *Fleet) addNodes(count int) string {
	var list []string
	for r := range regions {
		var nodes []string
		for n := range count / regions {
			id := fmt.Sprintf("r%d-n%d", r, n)
			f.nodes = append(f.nodes, id)
			nodes = append(nodes, fmt.Sprintf(`{"id":%q,"url":"https://%[1]s.example/"}`, id))
		}
		edges := strings.Join(nodes[1:], ",")
		list = append(list, fmt.Sprintf(`{"id":"r%d","origin":%s,"edges":[%s]}`, r, nodes[0], edges))
	}
	return `{"home":"r0","regions":[` + strings.Join(list, ",") + `]}`
}

// addAccounts creates an account with a traffic quota and a stream for each relay.
func (f *Fleet) addAccounts(ctx context.Context) error {
	for n := range f.nodes {
		fields := controlapi.Fields{"name": fmt.Sprint("Account ", n), "max_month_bytes": int64(1e15)}
		account, _, err := f.operator.AddAccount(ctx, fields)
		if err != nil {
			return fmt.Errorf("add an account: %w", err)
		}
		stream, _, err := f.operator.AddStream(ctx, account.Scope, controlapi.Fields{"namespace": "cam"})
		if err != nil {
			return fmt.Errorf("add a stream: %w", err)
		}
		stream.Scope = account.Scope
		f.streams = append(f.streams, stream)
	}
	return nil
}

// post calls the API as an agent, and decodes the answer into reply unless that is nil.
func (f *Fleet) post(ctx context.Context, path string, body, reply any) error {
	doc, err := json.Marshal(body)
	if err != nil {
		return err
	}
	doc, err = f.deliver(ctx, path, doc)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	if reply == nil {
		return nil
	}
	return json.Unmarshal(doc, reply)
}

// deliver sends a document again after a 503, as an agent does with its records.
func (f *Fleet) deliver(ctx context.Context, path string, doc []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for {
		answer, err := f.agent.Post(ctx, path, doc, timeout)
		problem, _ := errors.AsType[controlapi.Problem](err)
		if problem.Status != http.StatusServiceUnavailable {
			return answer, err
		}
		f.Postponed.Add(1)
		if timing.Sleep(ctx, beatInterval) != nil {
			return nil, err
		}
	}
}
