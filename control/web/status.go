package web

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/fleet"
)

var statusPage = newPage("status")

// StatusPage serves the public status page, GET /status. Its script reloads the content every 5 s.
type StatusPage struct {
	Name string // title; "" = moqmesh
	// Read returns the data. history is by node and may be nil. ok is false if there is no fleet file.
	Read func(now time.Time) (_ fleet.Status, history map[string][]fleet.Sample, ok bool)
}

// statusView is the data of the template.
type statusView struct {
	frame
	Name string
	fleet.Status
	history map[string][]fleet.Sample
}

func (v statusView) Tone() fleet.NodeStatus            { return tone(v.Condition, v.Relays(), v.Store) }
func (v statusView) Figures(n fleet.NodeBrief) figures { return newFigures(v.At, n, v.history[n.ID]) }

func (p StatusPage) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	view, ok := p.view()
	if !ok {
		http.Error(w, noFleet, http.StatusNotFound)
		return
	}
	statusPage.serve(w, view)
}

const noFleet = "There is no fleet to show."

func (p StatusPage) view() (v statusView, ok bool) {
	v = statusView{frame: statusPage.frame(), Name: cmp.Or(p.Name, "moqmesh")}
	v.Status, v.history, ok = p.Read(time.Now())
	return v, ok
}

// Shared returns a handler for any number of clients: the page is rendered at most once a second, and compressed if the
// browser accepts that.
func (p StatusPage) Shared() http.Handler {
	var (
		mu           sync.Mutex // guards the following variables; held while rendering, so that others wait for the result
		at           time.Time
		text, packed []byte
	)
	latest := func() (_, _ []byte, ok bool) {
		mu.Lock()
		defer mu.Unlock()
		if now := time.Now(); text == nil || now.Sub(at) >= time.Second {
			view, ok := p.view()
			if !ok {
				return nil, nil, false
			}
			fresh, err := statusPage.write(view)
			if err != nil {
				return nil, nil, true
			}
			at, text, packed = now, fresh, pack(fresh)
		}
		return text, packed, true
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		text, packed, ok := latest()
		switch {
		case !ok:
			http.Error(w, noFleet, http.StatusNotFound)
			return
		case text == nil:
			http.Error(w, "The page cannot be shown.", http.StatusInternalServerError)
			return
		}
		statusPage.headers(w.Header())
		w.Header().Set("Vary", "Accept-Encoding")
		if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
			w.Header().Set("Content-Encoding", "gzip")
			text = packed
		}
		_, _ = w.Write(text)
	})
}

func pack(text []byte) []byte {
	var b bytes.Buffer
	z, _ := gzip.NewWriterLevel(&b, gzip.BestSpeed) // the level is valid
	_, _ = z.Write(text)
	_ = z.Close()
	return b.Bytes()
}
