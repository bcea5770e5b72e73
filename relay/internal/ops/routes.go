package ops

import (
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/relay/topology"
)

// serveNodes lists the known relays of the cluster.
func (r *Relay) serveNodes(w http.ResponseWriter, _ *http.Request) {
	writeJSON(w, topology.NodesOf(r.Cluster.Nodes(), r.Cluster.Links()))
}

// serveRoutes shows the chosen route of each broadcast, or with ?why= all routes of one, as JSON
// or as a page.
func (r *Relay) serveRoutes(w http.ResponseWriter, req *http.Request) {
	values := req.URL.Query()
	q, err := topology.ParseQuery(values)
	format := values.Get("format")
	switch {
	case err != nil:
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	case format != "" && format != "json" && format != "html":
		http.Error(w, "invalid format: want json or html", http.StatusBadRequest)
		return
	}
	routes := topology.Describe(topology.Relay{
		Node: r.node(), Origin: r.Origin, Links: r.Cluster.Links(), Nodes: r.Cluster.Nodes(),
		At: time.Now(), Status: statusPage(r.Config().Cluster.ConnectAPI),
	}, q)
	if format == "json" || format == "" && wantsJSON(req) {
		writeJSON(w, routes)
		return
	}
	h := w.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Security-Policy", topology.ContentSecurityPolicy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cache-Control", "no-store")
	if err := routes.WriteHTML(w, q); err != nil {
		r.Log.Debug("page of routes", "err", err)
	}
}

// node returns the relay's own URL (cluster.node), "" without one.
func (r *Relay) node() string {
	e, err := peers.ParseNode(r.Config().Cluster.NodeURL())
	if err != nil {
		return ""
	}
	return string(e.Key)
}

// statusPage returns the status page of the control API behind cluster.connect_api, without the token in that URL;
// "" = that is not a control API of ours.
func statusPage(connectAPI string) string {
	u, err := url.Parse(connectAPI)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" {
		return ""
	}
	base, ok := strings.CutSuffix(u.Path, "/v1/cluster/connect")
	if !ok {
		return ""
	}
	return (&url.URL{Scheme: u.Scheme, Host: u.Host, Path: base + "/status"}).String()
}

// wantsJSON reports whether a client accepts JSON and is not a browser.
func wantsJSON(req *http.Request) bool {
	accept := strings.Join(req.Header.Values("Accept"), ",")
	return strings.Contains(accept, "application/json") && !strings.Contains(accept, "text/html")
}
