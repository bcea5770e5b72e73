package up

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"time"

	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/diskspace"
	"github.com/moqmesh/moqmesh/internal/share/quota"
	"github.com/moqmesh/moqmesh/internal/throttle"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// The command reports to the control API every reportPeriod, and a member at which all is well every quietPeriod.
const (
	reportPeriod = 2 * time.Second
	quietPeriod  = 10 * time.Second
)

// keepReporting tells the control API whose connections the front has closed, and about the conditions of the machine, until ctx ends.
func (m *machine) keepReporting(ctx context.Context, shortages *quota.Shortages) error {
	warnings := throttle.Lines{Every: time.Hour}
	disk := diskspace.Watch{Key: "state folder"}
	var quietUntil time.Time
	for now := range timing.Ticks(ctx, reportPeriod) {
		report := apitypes.ServiceReport{Kind: apitypes.FrontService, Region: m.current().Region, Shortages: shortages.Recent(now)}
		report.Report = m.current().certificateReport(now).Join(m.checkDisk(now, &disk)).Join(m.conditions.Report(now))
		troubled := len(report.Shortages) > 0 || len(report.Conditions) > 0
		var err error
		switch {
		case m.member == nil:
			err = m.reportAsServer(ctx, report)
		case troubled || !now.Before(quietUntil):
			err = m.reportAsMember(ctx, report.Report)
			quietUntil = time.Time{}
			if !troubled && (err == nil || statusOf(err) == http.StatusBadRequest) {
				quietUntil = now.Add(quietPeriod)
			}
		}
		if err != nil && troubled && m.started.Load() && ctx.Err() == nil {
			if _, ok := warnings.Allow(now, "", ""); ok {
				m.log.Warn("no report to the control API", "err", err)
			}
		}
	}
	return context.Cause(ctx)
}

// checkDisk reports on the disk of the state folder. An archive on the same disk makes the forecast, since it alone knows how much
// it keeps free by deleting.
func (m *machine) checkDisk(now time.Time, disk *diskspace.Watch) condition.Report {
	space, err := diskspace.Of(string(m.folder))
	if err != nil { // the system cannot tell
		return condition.Report{}
	}
	report := disk.Report(now, space, 0)
	if len(report.Conditions) > 0 && report.Conditions[0].Code == condition.DiskFilling && m.member == nil {
		if diskspace.Same(m.current().archiveFolder(), string(m.folder)) {
			report.Conditions = nil
		}
	}
	return report
}

func (m *machine) reportAsServer(ctx context.Context, report apitypes.ServiceReport) error {
	key, err := m.folder.Read(state.MeterKey)
	if err != nil {
		return err
	}
	api := controlapi.Client{Base: &url.URL{Scheme: "http", Host: m.current().inner.api, Path: "/"}, Key: key}
	path := apitypes.PollPath + "?service=" + apitypes.FrontService
	return api.PostJSON(ctx, path, apitypes.ServicePoll{Report: report}, new(apitypes.ServiceState), reportPeriod)
}

// reportAsMember makes a check-in of its own, so that an older API, which refuses it, still gets the regular ones.
func (m *machine) reportAsMember(ctx context.Context, report condition.Report) error {
	if !m.running.Load() {
		return errors.New("the relay has not joined yet")
	}
	api, err := m.memberAPI(m.current().member.API)
	if err != nil {
		return err
	}
	_, err = checkIn(ctx, api, apitypes.CheckIn{Front: &report})
	return err
}
