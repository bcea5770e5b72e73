// Package controlcmd has the commands that talk to the control API: fleet, account, stream, apply and others.
package controlcmd

import (
	"github.com/moqmesh/moqmesh/internal/cli"
)

// The commands.
var (
	Fleet     = cli.Command{Name: "fleet", Summary: "list and manage the relays of a control API", Main: fleetMain}
	WhatIf    = cli.NewCommand("what-if", "predict what a failure, a price or a new region does to a fleet", newWhatIf)
	Account   = cli.Command{Name: "account", Summary: "manage the accounts of a control API", Main: accountMain}
	Stream    = cli.Command{Name: "stream", Summary: "manage the streams of accounts, and get keys and tokens for them", Main: streamMain}
	Webhook   = cli.Command{Name: "webhook", Summary: "manage the webhooks of accounts", Main: webhookMain}
	Apply     = cli.Command{Name: "apply", Summary: "create and update accounts and streams from a file", Main: applyMain}
	Audit     = cli.Command{Name: "audit", Summary: "show who changed what at a control API", Main: auditMain}
	Timeline  = cli.Command{Name: "timeline", Summary: "list, clip and delete the recorded shows of accounts, through the control API", Main: timelineMain}
	Recording = cli.Command{Name: "recording", Summary: "list and delete the recordings of accounts, through the control API", Main: recordingMain}
)
