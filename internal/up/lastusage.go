package up

import (
	"context"
	"encoding/json"
	"time"

	"github.com/moqmesh/moqmesh/internal/tasklog"
	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/state"
	"github.com/moqmesh/moqmesh/internal/usage/usageupload"
)

// lastUsageTimeout is how long a member that was removed keeps its key, to upload its usage.
const lastUsageTimeout = time.Minute

// uploadLastUsage uploads what a member that was removed has left in its session log. Its agent must not be running: that stops
// too soon for a backlog, and has not started if the machine was off at the removal.
func (m *machine) uploadLastUsage(ctx context.Context, member state.Member) {
	if member.ID == "" {
		return
	}
	log := plan.Plan{Folder: m.folder}.UsageLog(plan.RelayPart)
	api, err := m.memberAPI(member.API)
	sendTo := func(path string) usageupload.Send {
		return func(ctx context.Context, records any) error {
			body, err := json.Marshal(map[string]any{"node": member.ID, "records": records})
			if err == nil {
				_, err = api.Post(ctx, path, body, usageupload.Timeout)
			}
			return err
		}
	}
	if err == nil {
		err = usageupload.Finish(ctx, usageupload.Config{
			File: log, OffsetFile: usageupload.OffsetFile(log), SendEnded: sendTo("/v1/usage"), SendOpen: sendTo("/v1/usage/running"),
			Failures: tasklog.New(m.log), StopTimeout: lastUsageTimeout,
		})
	}
	if err != nil {
		m.say("Warning: the last usage in %s is not billed: %v", log, err)
	}
}
