package web

import (
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/accountuse"
)

// thumbnailAge is how often an open page loads its thumbnails again. Each costs a transcoder about a tenth of a second.
const thumbnailAge = 30 * time.Second

// thumbnailView is the data of the template "thumbnail".
type thumbnailView struct {
	Source string // "" = only a placeholder is shown
	Why    string // there is none
}

// Thumbnail returns that of a stream. Its address has no token: that is in the redirect.
func (d dashboard) Thumbnail(s accountuse.Listed) thumbnailView {
	switch {
	case !s.Live:
		return thumbnailView{Why: "Not live"}
	case !d.thumbnails:
		return thumbnailView{Why: "Thumbnails need a transcoder and an HLS server"}
	case !s.Public && !d.Acts && !d.ForAccount:
		return thumbnailView{Why: "The thumbnail of a private stream needs the role operate"}
	}
	version := strconv.FormatInt(time.Now().Truncate(thumbnailAge).Unix(), 10)
	return thumbnailView{Source: d.Down + "thumbnail?" + url.Values{"id": {s.Stream}, "at": {version}}.Encode()}
}

func (o *operator) redirectToThumbnail(w http.ResponseWriter, r *http.Request) {
	address := o.live.Thumbnail(r.Context(), r.FormValue("id"))
	w.Header().Set("Cache-Control", "no-store")
	if address == "" {
		http.Error(w, "There is no such thumbnail.", http.StatusNotFound)
		return
	}
	w.Header().Set("Location", address)
	w.WriteHeader(http.StatusFound)
}
