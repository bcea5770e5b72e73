package demo

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/web"
)

// Page is what the page has to know, which it reads as config.json.
type Page struct {
	API    string  `json:"api"`              // URL of the control API, which may be relative to the page
	Stream string  `json:"stream"`           // id of the stream to watch there
	Camera *Camera `json:"camera,omitempty"` // of the page's visitor; nil = none

	WebSockets map[string]string `json:"websockets,omitempty"` // paths of the page by which relays take WebSockets, by the origins of their URLs
	Links      []Link            `json:"links,omitempty"`      // to other pages

	Mesh    *Mesh    `json:"-"` // that the page draws; nil = none
	Connect []string `json:"-"` // URLs beside its own that the page may connect to
	// Kill ends the relay of that id, at the push of a button; nil = there is none.
	Kill   func(relay string) error `json:"-"`
	Behind map[string]string        `json:"-"` // URLs of other servers, by the path at which the page's has them; what is below a path that ends in a slash is, too
}

// Camera is where the page may publish its visitor's camera. Who comes last is seen.
type Camera struct {
	Stream      string `json:"stream"`         // id, to watch it
	URL         string `json:"url"`            // of the relay, with the broadcast as its path
	Also        string `json:"also,omitempty"` // further relays, separated by spaces
	Token       string `json:"token"`
	Certificate string `json:"certificate"` // SHA-256 of the relay's
	Share       string `json:"share"`       // URL where others watch
}

// Link leads to another page.
type Link struct {
	Text string `json:"text"`
	URL  string `json:"url"`
	Note string `json:"note,omitempty"` // what to know before
}

// Serve serves the page on ln until ctx ends, and closes ln.
func (p Page) Serve(ctx context.Context, ln net.Listener) error {
	h, err := p.Handler()
	if err != nil {
		ln.Close()
		return err
	}
	return httpserve.Server{Handler: h, ReadHeaderTimeout: 10 * time.Second}.Serve(ctx, ln, slog.Default())
}

// Handler serves the page, its config.json, the time, and what is behind it.
func (p Page) Handler() (http.Handler, error) {
	config, err := json.Marshal(struct {
		Page
		Kills bool `json:"kills,omitempty"`
		Drawn bool `json:"mesh,omitempty"`
	}{p, p.Kill != nil, p.Mesh != nil})
	if err != nil {
		return nil, err
	}
	policy, err := p.policy()
	if err != nil {
		return nil, err
	}
	own := func(h http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Security-Policy", policy)
			w.Header().Set("X-Content-Type-Options", "nosniff")
			w.Header().Set("Cache-Control", "no-cache")
			h.ServeHTTP(w, r)
		})
	}
	mux := http.NewServeMux()
	mux.Handle("GET /config.json", own(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.Write(config)
	})))
	mux.Handle("GET /time", own(http.HandlerFunc(serveTime)))
	if p.Kill != nil { // for no page but ours
		mux.Handle("POST /kill/{relay}", http.NewCrossOriginProtection().Handler(http.HandlerFunc(p.serveKill)))
	}
	if p.Mesh != nil {
		mux.Handle("GET /mesh.json", own(http.HandlerFunc(p.Mesh.serveState)))
		mux.Handle("POST /cut/{from}/{to}", http.NewCrossOriginProtection().Handler(http.HandlerFunc(p.Mesh.serveCut)))
		if p.Mesh.Tariff != nil {
			mux.Handle("POST /price/{cents}", http.NewCrossOriginProtection().Handler(http.HandlerFunc(p.Mesh.Tariff.servePrice)))
		}
	}
	mux.Handle("/", own(http.FileServerFS(web.Files)))
	for path, raw := range p.Behind {
		target, err := url.Parse(raw)
		if err != nil {
			return nil, err
		}
		mux.Handle(path, passOn(path, target))
	}
	return mux, nil
}

func (p Page) serveKill(w http.ResponseWriter, r *http.Request) {
	if err := p.Kill(r.PathValue("relay")); err != nil {
		http.Error(w, err.Error(), http.StatusNotFound)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}

// serveTime tells the time of this machine, by whose clock the film was sent, in milliseconds since 1970.
func serveTime(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	fmt.Fprintf(w, "%.3f", float64(time.Now().UnixMicro())/1000)
}

// policy lets the page load its own files and connect where it has to, nowhere else.
func (p Page) policy() (string, error) {
	var policy strings.Builder
	policy.WriteString("default-src 'self'; media-src 'self' blob:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; connect-src 'self'")
	for _, raw := range p.Connect {
		u, err := url.Parse(raw)
		if err != nil {
			return "", err
		}
		if strings.HasPrefix(u.Host, "[") { // policies have no IPv6 addresses
			fmt.Fprintf(&policy, " %s:", u.Scheme)
			continue
		}
		fmt.Fprintf(&policy, " %s://%s", u.Scheme, u.Host)
	}
	return policy.String(), nil
}
