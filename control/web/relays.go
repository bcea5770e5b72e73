package web

import (
	"html/template"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/fleet"
)

var relaysPage = newPage("relays", "bill.css")

// operatorView is the data of the page of relays, and of what the first page says about the fleet.
type operatorView struct {
	frame
	Name string
	fleet.Overview
	accounts
	Mapped, Alerting bool // there is a map, and there are actions on alerts
	Acts             bool // the operator may take actions
	First            bool // this is the first page, with streams
	Detailed         bool // accounts and streams have pages
	history          map[string][]fleet.Sample
	Search           Search
	Viewers          []Token
	Streams          []Stream // with a switch for protection
	ViewersFail      bool
	Next             template.URL // URL of the next page of tokens; "" = none
}

func (v operatorView) Tone() fleet.NodeStatus            { return overviewTone(v.Overview) }
func (v operatorView) Figures(n fleet.NodeBrief) figures { return newFigures(v.At, n, v.history[n.ID]) }
func (v operatorView) Subject(a fleet.Alert) string      { return subject(a, v.accounts) }
func (v operatorView) Sent() []sentAlert                 { return newSentAlerts(v.Overview) }
func (v operatorView) Bill() *linkBill                   { return newLinkBill(v.Overview) }
func (v operatorView) Recovered(a fleet.Alert) string    { return recovered(v.Overview, a) }

// shownTokens is how many tokens the page lists before it folds the rest away.
const shownTokens = 5

// TokenTables returns the tokens to show, and then any to fold away. None of those that were searched for are folded.
func (v operatorView) TokenTables() [][]Token {
	if len(v.Viewers) <= shownTokens || v.Search != (Search{}) {
		return [][]Token{v.Viewers}
	}
	return [][]Token{v.Viewers[:shownTokens], v.Viewers[shownTokens:]}
}

// fleetView returns the state of the fleet; false = there is no fleet file.
func (o *operator) fleetView(r *http.Request, f frame) (v operatorView, ok bool) {
	v = operatorView{frame: f, Name: o.name, accounts: o.accountNames(r), Mapped: o.maps != nil, Detailed: o.usage != nil, Acts: o.acts(r)}
	v.Alerting = v.Acts && o.alerts != nil
	v.Overview, v.history, ok = o.desk.Fleet(time.Now())
	return v, ok
}

func (o *operator) accountNames(r *http.Request) accounts {
	if o.maps == nil {
		return nil
	}
	return o.maps.Accounts(r.Context())
}

// showRelays returns the handler of the page of relays, services and tokens, at a path below /operator/; "" = /operator itself.
func (o *operator) showRelays(path string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		v, ok := o.fleetView(r, o.frame(relaysPage, path))
		if !ok {
			http.Error(w, "There is no fleet to show: this control API has no fleet file (fleet_file).", http.StatusNotFound)
			return
		}
		v.Search = Search{Of: strings.TrimSpace(r.FormValue("of")), After: r.FormValue("after")}
		if o.protect != nil {
			v.Streams = o.protect.Protectable(v.Search.Of)
		}
		tokens, more, err := o.desk.Tokens(r.Context(), v.Search)
		v.ViewersFail = err != nil
		if more && len(tokens) > 0 {
			v.Next = template.URL(v.Down + "relays?" + url.Values{"of": {v.Search.Of}, "after": {tokens[len(tokens)-1].ID}}.Encode())
		}
		v.Viewers = slices.SortedStableFunc(slices.Values(tokens), connectedFirst)
		relaysPage.serve(w, v)
	}
}

func connectedFirst(a, b Token) int { return min(len(b.Nodes), 1) - min(len(a.Nodes), 1) }
