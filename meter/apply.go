package meter

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/internal/fsutil"
	"github.com/moqmesh/moqmesh/internal/scopefile"
	"github.com/moqmesh/moqmesh/internal/tasklog"
	"github.com/moqmesh/moqmesh/relay/admin"
	"github.com/moqmesh/moqmesh/relay/coordfile"
)

// sharedFile lets the group read: the relay may run as another user.
var sharedFile = fsutil.Options{Mode: 0o640, Preserve: true}

// applyTime limits one round, which may wait for the lock of the coordinator file.
const applyTime = 5 * time.Second

// applier carries out orders at the relay.
type applier struct {
	orders      *orders
	relay       *admin.Client
	scopeFile   scopefile.Keeper // without a path if it is not managed
	coordinator string           // "" = not managed
	failures    *tasklog.Log

	ours  []coordfile.Routes // our routes that may be in the coordinator file
	noted uint64             // revision of the newest of them
}

// run applies new orders at once, and all orders every period: the relay may have been restarted with an empty
// coordinator file.
func (a *applier) run(ctx context.Context) error {
	tick := time.NewTicker(period)
	defer tick.Stop()
	for {
		a.round(ctx)
		select {
		case <-a.orders.wake:
		case <-tick.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// round reports whether all orders were carried out.
func (a *applier) round(ctx context.Context) (ok bool) {
	ctx, cancel := context.WithTimeout(ctx, applyTime)
	defer cancel()
	scope, routes := a.orders.wanted()
	closeErr, scopeErr, routesErr := a.closeTokens(ctx), a.keepScopes(scope), a.keepRoutes(ctx, routes)
	a.orders.report(scopeErr)
	if ctx.Err() == nil || errors.Is(context.Cause(ctx), context.DeadlineExceeded) { // unless we are shutting down
		a.failures.Note("sessions not closed", a.relay.URL, closeErr)
		a.failures.Note("scope file not written", a.scopeFile.Path, scopeErr)
		a.failures.Note("coordinator file not written", a.coordinator, routesErr)
	}
	return errors.Join(closeErr, scopeErr, routesErr) == nil
}

func (a *applier) closeTokens(ctx context.Context) error {
	ids := a.orders.toClose()
	if len(ids) == 0 {
		return nil
	}
	if _, err := a.relay.CloseTokens(ctx, ids); err != nil {
		return err
	}
	a.orders.haveClosed(ids)
	return nil
}

// keepScopes writes the scope file if its content is not the wanted one. Without a scope file the revision counts as
// written, so that the API does not send it again.
func (a *applier) keepScopes(d document) error {
	if a.scopeFile.Path == "" || d.want.Rev == 0 {
		a.orders.wrote(d.want.Rev, 0)
		return nil
	}
	if err := a.scopeFile.Keep(d.want.Content); err != nil {
		return err
	}
	a.orders.wrote(d.want.Rev, 0)
	return nil
}

// keepRoutes ensures that our routes are in the coordinator file, whoever wrote it last.
func (a *applier) keepRoutes(ctx context.Context, d document) error {
	if a.coordinator == "" || d.want.Rev == 0 {
		a.orders.wrote(0, d.want.Rev)
		return nil
	}
	next, err := coordfile.ParseRoutes(d.want.Content)
	if err != nil {
		return fmt.Errorf("the API sent none: %w", err)
	}
	if a.noted != d.want.Rev { // first save what we are about to add, or it could never be removed
		if err := a.remember(d.want, next); err != nil {
			return err
		}
	}
	done, err := coordfile.Update(ctx, a.coordinator, func(doc *coordfile.Document) (changed bool) {
		for _, before := range a.ours {
			changed = doc.Merge(before, next) || changed
		}
		return changed
	})
	if err != nil {
		return err
	}
	if done.Damage != nil {
		a.keepDamaged(done.Damage)
	}
	a.ours = []coordfile.Routes{next}
	a.orders.wrote(0, d.want.Rev)
	return nil
}

// keepDamaged saves the unreadable content of a coordinator file that was replaced: it may contain a typo and the
// entries of others.
func (a *applier) keepDamaged(d *coordfile.Damage) {
	kept := a.coordinator + ".damaged"
	if err := fsutil.WriteFile(kept, d.Content, sharedFile); err != nil {
		kept = ""
	}
	a.failures.Logger.Warn("coordinator file was invalid and has been replaced", "source", a.coordinator, "kept", kept, "err", d.Err)
}

// memory is saved beside the coordinator file, so that the agent can remove or restore its entries while no API
// responds.
type memory struct {
	Ours []coordfile.Routes `json:"ours"` // including the current ones
	Want heartbeat.Document `json:"want"`
}

// maxOurs limits the routes that are remembered while none can be written.
const maxOurs = 8

func (a *applier) memoryFile() string { return a.coordinator + ".meter" }

func (a *applier) remember(want heartbeat.Document, next coordfile.Routes) error {
	ours := append(a.ours[max(0, len(a.ours)-maxOurs+1):len(a.ours):len(a.ours)], next)
	content, err := json.Marshal(memory{Ours: ours, Want: want})
	if err == nil {
		err = fsutil.WriteFile(a.memoryFile(), content, sharedFile)
	}
	if err == nil {
		a.ours, a.noted = ours, want.Rev
	}
	return err
}

// recall loads what an earlier process has written.
func (a *applier) recall() {
	if content, rev := a.scopeFile.Recall(); content != nil {
		a.orders.scope = document{want: heartbeat.Document{Rev: rev, Content: content}, written: rev}
	}
	if a.coordinator == "" {
		return
	}
	content, err := os.ReadFile(a.memoryFile())
	var m memory
	if err != nil || json.Unmarshal(content, &m) != nil {
		return
	}
	a.ours, a.noted, a.orders.routes.want = m.Ours, m.Want.Rev, m.Want
}
