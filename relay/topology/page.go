package topology

import (
	"cmp"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"html/template"
	"io"
	"maps"
	"slices"
	"time"
)

var (
	//go:embed page.html
	pageHTML string
	//go:embed page.css
	pageCSS string

	page = template.Must(template.New("page").Funcs(template.FuncMap{"size": size}).Parse(pageHTML))
)

// ContentSecurityPolicy allows the page its own style and its form, nothing else.
var ContentSecurityPolicy = "default-src 'none'; style-src '" + styleHash() + "'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'"

func styleHash() string {
	sum := sha256.Sum256([]byte(pageCSS))
	return "sha256-" + base64.StdEncoding.EncodeToString(sum[:])
}

// view is the data of the page's template.
type view struct {
	Routes
	Query   Query
	Style   template.CSS
	JSON    string // where the document is
	Picture picture
	Rows    []pageRow
	// Broadcasts is how many there are, in words.
	Broadcasts string
	Legend     []term
	Down       []downLink
	At         time.Time
	Status     string // address of the control API's status page; "" = none
}

// downLink is a link that is down, and what to do about it.
type downLink struct {
	Link
	Advice string
}

// Lasted is how long a link has been in its state, or since when if the time is unknown.
func (v view) Lasted(l Link) string {
	if v.At.IsZero() {
		return "since " + l.SinceText() + " UTC"
	}
	return "for " + lasted(v.At, l.Since)
}

// pageRow is a broadcast with a link to its explanation.
type pageRow struct {
	Route
	Explain string
}

// term is an entry of the legend.
type term struct{ Word, Text string }

// WriteHTML writes the answer to q as one page without further files. Serve it with
// ContentSecurityPolicy.
func (d Routes) WriteHTML(w io.Writer, q Query) error {
	v := view{Routes: d, Query: q, Style: template.CSS(pageCSS), Picture: d.picture(), Legend: d.legend(), Broadcasts: counted(d.Total, "broadcast"), At: d.at.UTC(), Status: d.status}
	for _, l := range d.Links {
		if !l.Up() {
			v.Down = append(v.Down, downLink{l, linkTexts[l.State]})
		}
	}
	values := q.Values()
	values.Set("format", "json")
	v.JSON = "routes?" + values.Encode()
	for _, r := range d.Routes {
		one := q
		one.Why = r.Name
		v.Rows = append(v.Rows, pageRow{r, "routes?" + one.Values().Encode()})
	}
	return page.Execute(w, v)
}

// legend lists the states and rules that occur in the explained broadcast, in order.
func (d Routes) legend() []term {
	if d.Why == nil {
		return nil
	}
	states, rules := make(map[string]string), make(map[string]string)
	for _, c := range d.Why.Candidates {
		states[c.State], rules[c.Rule] = StateTexts[c.State], RuleTexts[c.Rule]
	}
	var list []term
	for _, texts := range []map[string]string{states, rules} {
		for _, word := range slices.Sorted(maps.Keys(texts)) {
			list = append(list, term{word, cmp.Or(texts[word], "-")})
		}
	}
	return list
}

// RuleTexts explain the rules that decide between two routes.
var RuleTexts = map[string]string{
	"only":       "there is no other route that could serve",
	"present":    "the other is suspect, slow or down, or its relay is leaving, gone, or pulls from this one",
	"identified": "the other passes a relay that withholds its id",
	"cheaper":    "it costs less: what others pay for anyway does not count, and if that is equal, the cold cost decides",
	"local":      "it is published at this relay",
	"shorter":    "the costs are equal, and it has fewer hops",
	"tie":        "all is equal, and the lower hash of name and hops wins, at every relay the same",
	"newest":     "all is equal, and it was announced last",
	"guarded":    "the other's discount does not count: its relay is no closer to the publisher, or the detour saves nothing",
	"publisher":  "its publisher has the lower price, or is the standby that already works",
	"room":       "both routes are full, and the other's last link has too little room",
	"dwelling":   "a better one waits until the last move has settled",
	"held":       "readers are shown the former route for a moment more",
	"instead":    "the serving one is not for this reader",
	"unusable":   "it cannot serve: see its state",
}

// linkTexts are advice for links that are down, by their state.
var linkTexts = map[string]string{
	"connecting": "It is being dialled now.",
	"waiting":    "It is dialled again and again. Check that the relay there runs, and that UDP and TCP get through to it.",
	"rejected":   "It was turned away, so dialling again does not help by itself. Check the token or client certificate that this relay shows, and what that one accepts.",
}

// StateTexts explain the states of routes.
var StateTexts = map[string]string{
	"serving":     "the relay pulls from it when somebody reads",
	"standby":     "it could serve, and another one does",
	"quarantined": "a worse echo of a name that was just withdrawn",
	"hidden":      "it runs through a relay that has just withdrawn the name",
	"looped":      "its hops hold this relay, or one relay twice",
	"too long":    "it has more hops than cluster.max_hops",
	"silent":      "requests over it got no answer: it serves where there is no other, until it is tried again",
	"leaving":     "its relay asked us to leave: it serves where there is no other",
	"second":      "the relay pulls from it as well, because the broadcast is protected",
	"slow":        "it delivered too slowly: it serves where there is no other, until it is tried again",
	"lingering":   "its connection is lost and may come back",
}
