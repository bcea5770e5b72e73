package simmesh

import (
	"cmp"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
)

func seconds(d time.Duration) string { return fmt.Sprintf("%.2f s", d.Seconds()) }

func (j *judge) trace(format string, args ...any) {
	if j.opts.Trace != nil {
		_, _ = fmt.Fprintf(j.opts.Trace, "%7.2f %s\n", j.now().Seconds(), fmt.Sprintf(format, args...))
	}
}

// traceLogger returns a logger that writes to the trace, with the script's times.
func (j *judge) traceLogger() *slog.Logger {
	return slog.New(slog.NewTextHandler(j.opts.Trace, &slog.HandlerOptions{
		Level: slog.LevelDebug,
		ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
			if a.Key == slog.TimeKey {
				a.Value = slog.DurationValue(j.now().Round(time.Millisecond))
			}
			return a
		},
	}))
}

// dump traces all routes and subscriptions.
func (j *judge) dump() {
	if j.opts.Trace == nil {
		return
	}
	for _, r := range j.aliveRelays() {
		for _, path := range j.paths {
			for _, c := range r.origin.Explain(path) {
				j.trace("    %s %s: %s warm=%d cold=%d %v (%v)",
					r.name, path, j.describe(c), c.Warm, c.Cold, c.State, c.Rule)
			}
		}
	}
	j.trace("    subscriptions: %v", j.subscriptions())
}

// describe returns a route as "P0>o>a", with its health if that is bad.
func (j *judge) describe(c route.Candidate) string {
	names := make([]string, len(c.Hops))
	for i, id := range c.Hops {
		names[i] = cmp.Or(j.names[id], "?")
	}
	if c.Health != route.Healthy {
		return fmt.Sprintf("%s[%v]", strings.Join(names, ">"), c.Health)
	}
	return strings.Join(names, ">")
}
