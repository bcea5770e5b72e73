package web

import (
	"net/http"
	"net/url"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// keptPage does not refresh itself, because its list is read anew for each request.
var keptPage = newPageWith("kept", "", "", "usage.css", "setup.css", "dashboard.css")

// deletionNotices confirm the deletion of a stream, by what was chosen for its recordings.
var deletionNotices = map[string]string{
	"":                        "The stream is deleted.",
	apitypes.KeepRecordings:   "The stream is deleted, and its recordings are kept.",
	apitypes.DeleteRecordings: "The stream is deleted, and its recordings are being deleted.",
}

// keptView is a page of the recordings of deleted streams and accounts.
type keptView struct {
	apitypes.TimelinePage
	Scope string // "" = they are of all accounts
	Acts  bool
}

// Length returns how long the media of a timeline lasts.
func (keptView) Length(t apitypes.Timeline) string { return setupView{}.Length(t) }

func (o *operator) findKept(r *http.Request, scope string) (*keptView, error) {
	page, err := o.setup.KeptTimelines(r.Context(), scope, r.FormValue("after"))
	if err != nil {
		return nil, err
	}
	return &keptView{page, scope, o.acts(r)}, nil
}

func (o *operator) showKept(w http.ResponseWriter, r *http.Request) {
	if !isText(r.URL.Query()) {
		http.Error(w, "This is no address of the page.", http.StatusBadRequest)
		return
	}
	kept, err := o.findKept(r, r.FormValue("scope"))
	keptPage.serve(w, struct {
		heading
		Kept *keptView
	}{o.heading(keptPage, "accounts", err), kept})
}

func (o *operator) removeKept(w http.ResponseWriter, r *http.Request) error {
	return redirect(w, "kept?scope="+url.QueryEscape(r.PostForm.Get("scope")), o.setup.RemoveTimeline(r.Context(), "", r.PostForm.Get("item")))
}
