package web

import (
	"errors"
	"fmt"
	"html"
	"net/http"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/accountuse"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// linkPage answers a form, so it does not update itself.
var linkPage = newPageWith("link", text("copy.js"), "", "usage.css", "setup.css", "dashboard.css")

// LinkLives returns the lifetimes that a link can have.
func (setupView) LinkLives() []choice {
	return []choice{{"1h", "1 hour", false}, {"6h", "6 hours", false}, {"24h", "24 hours", true}, {"168h", "7 days", false}}
}

// Sharing returns the addresses that work without a token.
func (v setupView) Sharing() []field { return v.sharing("") }

// sharing returns the addresses for a viewer with a token, or without one if that is "". It leaves out those that would not work.
func (v setupView) sharing(token string) []field {
	withToken := func(address string) string {
		const placeholder = "/t/" + apitypes.TokenPlaceholder + "/"
		if token == "" && strings.Contains(address, placeholder) {
			return ""
		}
		return strings.Replace(address, placeholder, "/t/"+token+"/", 1)
	}
	attribute := ""
	if token != "" {
		attribute = ` token="` + token + `"`
	}
	const embed = `<script type="module" src="%splay/bundle/moq-player.js"></script>
<moq-player api="%[1]s" stream="%s"%s></moq-player>`
	return []field{
		{"link", "Watch page", apitypes.WatchURL(v.api, v.ID, token)}, {"hls", "HLS", withToken(v.HLS)}, {"thumbnail", "Thumbnail", withToken(v.Thumbnail)},
		{"embed", "Embed code", fmt.Sprintf(embed, html.EscapeString(v.api), v.ID, attribute)},
	}
}

// NeedsToken reports whether some way to watch the stream needs a viewer's token.
func (v setupView) NeedsToken() bool {
	return !v.Public || strings.Contains(v.HLS, "/t/"+apitypes.TokenPlaceholder+"/")
}

func (o *operator) showLink(w http.ResponseWriter, r *http.Request) error {
	life, err := time.ParseDuration(r.PostForm.Get("valid"))
	if err != nil {
		return errors.New("the link has no lifetime, such as 24h")
	}
	link, err := o.setup.Link(r.Context(), r.PostForm.Get("stream"), strings.TrimSpace(r.PostForm.Get("subject")), life)
	if err != nil {
		return err
	}
	linkPage.serve(w, struct {
		heading
		Link   accountuse.Link
		Fields []field
	}{o.heading(linkPage, "streams", nil), link, o.viewOf(r, &accountuse.Setup{Stream: link.Stream}).sharing(link.Token)})
	return nil
}
