package web

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/accountuse"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

var streamsPage = newDashboard("streams")

// shownStreams is how many streams the list of all has on a page.
const shownStreams = 50

// newDashboard reads a page of streams.
func newDashboard(name string) *page {
	return newPageWith(name, text("live.js")+text("copy.js")+text("dashboard.js"), "frame-src 'self'", "usage.css", "setup.css", "dashboard.css")
}

// liveDesk is implemented by a [Desk] that knows streams and their health. An account gets only its own streams from it, and
// nothing about the fleet. What does not exist is nil.
type liveDesk interface {
	FindStreams(ctx context.Context, s accountuse.StreamSearch) (*accountuse.Streams, error)
	Audience(ctx context.Context, stream string) (*accountuse.Audience, error)
	// Diagnosis and ViewerDiagnosis answer for a time that ends now. For a viewer, 0 stands for all of its visits.
	Diagnosis(ctx context.Context, stream string, last time.Duration) (*apitypes.StreamDiagnosis, error)
	ViewerDiagnosis(ctx context.Context, stream, subject string, last time.Duration) (*apitypes.ViewerDiagnosis, error)
	Viewers(ctx context.Context, stream string, s accountuse.ViewerSearch) (accountuse.Viewers, error)
	// ThumbnailOrigin returns where thumbnails come from, or "", and whether a transcoder makes them.
	ThumbnailOrigin() (origin string, made bool)
	// Thumbnail returns an address of a stream's thumbnail that works for a moment; "" = the reader gets none.
	Thumbnail(ctx context.Context, stream string) string
}

func (o *operator) handleStreams(mux *http.ServeMux) {
	root := "GET /" + o.root
	mux.HandleFunc(root, o.showHome)
	mux.HandleFunc(root+"/streams", o.showStreams)
	mux.HandleFunc(root+"/viewer", o.showViewer)
	mux.HandleFunc(root+"/thumbnail", o.redirectToThumbnail)
}

// dashboard is the data that the pages of streams have in common.
type dashboard struct {
	heading
	accounts
	ForAccount bool
	Acts       bool
	Images     string // the origin of thumbnails
	thumbnails bool   // the fleet makes them
}

func (o *operator) dashboard(r *http.Request, p *page, path string) dashboard {
	d := dashboard{heading: o.heading(p, path, nil), accounts: o.accountNames(r), ForAccount: o.forAccounts(), Acts: o.acts(r)}
	d.Images, d.thumbnails = o.live.ThumbnailOrigin()
	return d
}

// streamList is a page of streams.
type streamList struct {
	List   *accountuse.Streams // nil = they could not be read
	Search accountuse.StreamSearch
	path   string
}

// findStreams reads the page of streams that a request asks for, and notes its age or its failure in a dashboard.
func (o *operator) findStreams(r *http.Request, d *dashboard, path string, search accountuse.StreamSearch) streamList {
	search.Text, search.Skip = strings.TrimSpace(r.FormValue("q")), skipOf(r)
	search.Idle = search.Idle || search.Text != ""
	list, err := o.live.FindStreams(r.Context(), search)
	if err != nil {
		d.Failed = true
		return streamList{}
	}
	d.At = list.At
	return streamList{list, search, path}
}

func (l streamList) Pager() pager {
	return pager{path: l.path, query: url.Values{"q": {l.Search.Text}}, skip: l.Search.Skip, size: l.Search.Limit, Shown: len(l.List.Rows), Found: l.List.Found}
}

// streamsView is the data of the list of all streams.
type streamsView struct {
	dashboard
	streamList
	Missing string   // the id that was asked for, if there is no such stream
	Notice  string   // confirms a deletion
	Owners  *owners  // nil = the reader cannot create streams
	Regions []string // to choose from for a new stream
	// Entered is what the form had when it was refused, and Refusal says why.
	Entered accountuse.NewStream
	Refusal string
}

// owners are the accounts to choose from for a new stream.
type owners struct {
	Some  []*accountuse.Account
	Count int
}

// showStreams serves the list of streams, or one of them.
func (o *operator) showStreams(w http.ResponseWriter, r *http.Request) {
	id := strings.TrimSpace(r.FormValue("id"))
	if id != "" && o.showStream(w, r, id) {
		return
	}
	v := streamsView{dashboard: o.dashboard(r, streamsPage, "streams"), Missing: id}
	if r.FormValue("deleted") != "" && o.setup != nil {
		v.Notice = deletionNotices[r.FormValue("recordings")]
	}
	v.streamList = o.findStreams(r, &v.dashboard, "streams", accountuse.StreamSearch{Idle: true, Limit: shownStreams})
	if v.Acts && o.setup != nil && !v.Failed {
		o.addCreation(r, &v)
	}
	streamsPage.serve(w, v)
}

// addCreation adds the form for a new stream.
func (o *operator) addCreation(r *http.Request, v *streamsView) {
	list, err := o.usage.AccountList(r.Context())
	if err != nil {
		v.Failed = true
		return
	}
	some, count := list.Find(accountuse.Search{Limit: shownAccounts})
	byScope := func(a, b *accountuse.Account) int { return strings.Compare(a.Scope, b.Scope) } // stable while the page updates
	v.Owners, v.Regions = &owners{slices.SortedFunc(slices.Values(some), byScope), count}, o.setup.OriginRegions()
}
