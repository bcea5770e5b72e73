package web

import (
	"io/fs"
	"net/http"
	"regexp"

	"github.com/moqmesh/moqmesh/internal/webfiles"
	player "github.com/moqmesh/moqmesh/web"
)

var watchPage = func() *page {
	p := newPage("watch")
	p.style, p.script = text("watch.css"), text("watch.js")
	// Relays come and go while the page is open, so it may connect to any, and load its poster from any HLS server.
	// Other sites may frame it.
	p.policy = "default-src 'none'; style-src " + hash(p.style) + "; script-src 'self' " + hash(p.script) +
		"; connect-src 'self' https: wss: ws:; media-src blob:; img-src data: https: http:; base-uri 'none'; form-action 'none'"
	return p
}()

var streamID = regexp.MustCompile(`^st_\w{1,64}$`)

// HandleWatch registers the page that plays a stream, /watch/ID, and the player's scripts, which pages of any origin may
// load. The page reads nothing, so it does not tell whether a stream exists.
func HandleWatch(mux *http.ServeMux, name string) {
	mux.HandleFunc("GET /watch/{id}", func(w http.ResponseWriter, r *http.Request) {
		if !streamID.MatchString(r.PathValue("id")) {
			http.Error(w, "This is not the address of a stream.", http.StatusNotFound)
			return
		}
		watchPage.serve(w, struct {
			frame
			Name, Stream string
		}{watchPage.frame(), name, r.PathValue("id")})
	})
	mux.HandleFunc("GET /play/bundle/{file}", func(w http.ResponseWriter, r *http.Request) {
		file := "bundle/" + r.PathValue("file")
		if _, err := fs.Stat(player.Files, file); err != nil {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Access-Control-Allow-Origin", "*")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		webfiles.Serve(w, r, file)
	})
}
