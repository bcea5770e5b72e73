package web

import (
	"io"
	"io/fs"
	"net/http"
	"regexp"
	"strings"

	"github.com/moqmesh/moqmesh/control/internal/accountuse"
	words "github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/internal/webfiles"
	player "github.com/moqmesh/moqmesh/web"
)

var watchPage = func() *page {
	p := newPage("watch")
	p.style, p.script = text("watch.css"), text("watch.js")+text("title.js")
	// Relays come and go while the page is open, so it may connect to any, and load its poster from any HLS server.
	// Other sites may frame it.
	p.policy = "default-src 'none'; style-src " + hash(p.style) + "; script-src 'self' " + hash(p.script) +
		"; connect-src 'self' https: wss: ws:; media-src blob:; img-src data: https: http:; base-uri 'none'; form-action 'none'"
	return p
}()

var streamID = regexp.MustCompile(`^st_\w{1,64}$`)

// titleDesk is implemented by a [Desk] that knows the names of streams.
type titleDesk interface {
	// Title returns that of a stream that is public, or that a viewer's token is valid for; otherwise it is zero.
	Title(stream, token string) accountuse.Title
}

// noTitles knows no stream.
type noTitles struct{}

func (noTitles) Title(string, string) accountuse.Title { return accountuse.Title{} }

// HandleWatch registers the page that plays a stream, /watch/ID, and the player's scripts, which pages of any origin may
// load. The page reads nothing, so it does not tell whether a stream exists.
func HandleWatch(mux *http.ServeMux, name string) { handleWatch(mux, name, noTitles{}) }

// handleWatch is [HandleWatch] with the titles of streams. The page of a private stream is like that of an unknown one, and
// its script asks for the title with the viewer's token.
func handleWatch(mux *http.ServeMux, name string, titles titleDesk) {
	mux.HandleFunc("GET /watch/{id}", func(w http.ResponseWriter, r *http.Request) {
		id := r.PathValue("id")
		if !streamID.MatchString(id) {
			http.Error(w, "This is not the address of a stream.", http.StatusNotFound)
			return
		}
		watchPage.serve(w, struct {
			frame
			Name, Stream string
			Title        accountuse.Title
		}{watchPage.frame(), name, id, titles.Title(id, "")})
	})
	mux.HandleFunc("GET /watch/{id}/title", func(w http.ResponseWriter, r *http.Request) {
		title := titles.Title(r.PathValue("id"), strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "))
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		w.Header().Set("Cache-Control", "no-store")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		_, _ = io.WriteString(w, words.Printable(title.Name)) // the viewer may have left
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
