package web

import (
	"context"
	"net/http"
	"strings"
	"time"

	words "github.com/moqmesh/moqmesh/internal/text"
)

var auditPage = newPage("audit", "audit.css")

// shownChanges is how much of the audit trail the page shows.
const shownChanges = 200

// Change is an entry of the audit trail.
type Change struct {
	ID       string
	At       time.Time
	Who      string // an operator, or the scope of an account
	Operator bool
	Call     string // operation of the API
	Target   string // what was changed, such as "accounts/tn_x"
	From     string // address of the caller
	Details  string // what was sent; may be empty
}

// AuditDesk is implemented by a [Desk] that keeps an audit trail.
type AuditDesk interface {
	// Changes returns up to limit entries, the newest first.
	Changes(ctx context.Context, limit int) ([]Change, error)
}

// auditView is the data of the audit trail's template.
type auditView struct {
	frame
	accounts
	Name    string
	At      time.Time
	Changes []Change
	Failed  bool
}

// Changed returns the name of the account that was changed; "" = it has none, or something else was.
func (v auditView) Changed(c Change) string {
	scope, _, _ := strings.Cut(strings.TrimPrefix(c.Target, "accounts/"), "/")
	return words.Printable(v.accounts[scope])
}

// showAudit serves the audit trail. Unlike the other pages it needs no fleet.
func (o *operator) showAudit(w http.ResponseWriter, r *http.Request) {
	changes, err := o.audit.Changes(r.Context(), shownChanges)
	v := auditView{frame: o.frame(auditPage, "audit"), Name: o.name, At: time.Now(), Changes: changes, Failed: err != nil}
	if o.maps != nil {
		v.accounts = o.maps.Accounts(r.Context())
	}
	auditPage.serve(w, v)
}
