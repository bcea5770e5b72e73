package server

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/inventory"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/service/apilink"
)

const (
	// scanEvery is how often the control API learns the sizes of all runs.
	scanEvery = 30 * time.Second
	// idleEvery is how often a report without news is sent, by which the API knows that the live runs go on.
	idleEvery = 10 * time.Second
	// maxNews bounds the runs that wait for the next report. The next scan finds any others.
	maxNews = 4096
)

// reporter tells the control API which runs there are, and carries out its orders. One goroutine owns it.
type reporter struct {
	*Server
	epoch   *inventory.Epoch // nil = none has begun
	scanned time.Time

	withdrawals *inventory.Withdrawals // nil = they have yet to be read

	quietUntil  time.Time // until when only news is reported; zero = the last exchange has left something to do
	quietScopes uint64    // the revision of the scope file then; each withdrawal raises it
	quietAt     uint64    // the revision of the owners in that exchange; each order to delete recordings raises it
}

// tell has the next report name a run that has begun or was deleted.
func (s *Server) tell(run *store.Run) {
	select {
	case s.newsc <- run:
	default:
	}
}

// report exchanges reports and orders until the API knows of all runs.
func (r *reporter) report(ctx context.Context, send apilink.SendInventory) error {
	if r.epoch == nil {
		r.epoch, r.scanned = inventory.Begin(r.store.All()), time.Now()
		r.loadWithdrawals().BeginEpoch()
	}
	for range len(r.newsc) {
		r.epoch.Note(<-r.newsc)
	}
	if time.Since(r.scanned) >= scanEvery {
		r.epoch.Scan(r.store.All())
		r.scanned = time.Now()
	}
	for first := true; first || r.epoch != nil && r.behind(); first = false {
		if err := r.exchange(ctx, send); err != nil {
			return err
		}
	}
	return nil
}

func (r *reporter) exchange(ctx context.Context, send apilink.SendInventory) error {
	report := r.epoch.Report()
	report.Now, report.Applied = time.Now(), r.applied.Load()
	scopes := *cmp.Or(r.gate.ScopeRev(), new(uint64))
	if !r.behind() && report.Applied == r.quietAt && scopes == r.quietScopes && report.Now.Before(r.quietUntil) {
		return nil
	}
	r.quietUntil = time.Time{}
	report.Host, _ = os.Hostname() // it is optional
	report.Twins, report.Withdrawals = r.store.TwinIDs(), r.withdrawals.Report()
	orders, err := send(ctx, apitypes.Inventory{Archive: r.store.ID(), Report: report})
	if err != nil {
		return err
	}
	if orders.Seq == 0 {
		r.epoch = nil
		return nil
	}
	r.epoch.Acknowledged(report, orders)
	if r.withdrawals.Take(orders.Withdrawals) {
		r.saveWithdrawals()
	}
	if len(orders.Delete) == 0 {
		r.quietUntil, r.quietAt, r.quietScopes = report.Now.Add(idleEvery), report.Applied, scopes
	}
	err = r.obey(ctx, orders.Delete)
	r.confirm(orders.Owners)
	return err
}

func (r *reporter) behind() bool { return r.epoch.Behind() || r.withdrawals.Behind() }

// loadWithdrawals returns the archive's copy, which it reads the first time.
func (r *reporter) loadWithdrawals() *inventory.Withdrawals {
	if r.withdrawals != nil {
		return r.withdrawals
	}
	r.withdrawals = new(inventory.Withdrawals)
	doc, err := r.store.Withdrawals()
	if err == nil {
		err = json.Unmarshal(doc, r.withdrawals)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		r.log.Warn("copy of the control API's withdrawals not read, so a restored store cannot apply them", "err", err)
		r.withdrawals = new(inventory.Withdrawals)
	}
	return r.withdrawals
}

func (r *reporter) saveWithdrawals() {
	if doc, err := json.Marshal(r.withdrawals); err == nil {
		_ = r.store.SaveWithdrawals(doc) // the store logs its errors
	}
}

// confirm stores the owners that the API has decided on.
func (r *reporter) confirm(owners map[string]apitypes.RunOwner) {
	corrected := false
	for id, owner := range owners {
		if run := r.epoch.Run(id); run != nil {
			corrected = corrected || run.Provenance().Owner.ID != owner.ID
			_ = run.EditProvenance(func(p *store.Provenance) { p.Owner = store.Owner(owner) }) // the store logs its errors
		}
	}
	if corrected {
		r.reviewReplays()
	}
}

// obey deletes runs. The API repeats an order until it is told that the run is gone.
func (r *reporter) obey(ctx context.Context, orders map[string]string) (err error) {
	runs := make(map[string][]*store.Run)
	for id, by := range orders {
		if run := r.epoch.Run(id); run != nil {
			runs[by] = append(runs[by], run)
		} else {
			r.epoch.Gone(id)
		}
	}
	for by, some := range runs {
		err = errors.Join(err, r.deleteRuns(ctx, some, by))
		for _, run := range some {
			r.epoch.Note(run)
		}
	}
	return err
}
