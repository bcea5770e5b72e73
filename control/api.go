package control

import (
	"cmp"
	"context"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/internal/cmcd"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// smallBody is the default limit for a request body, in bytes.
const smallBody = 64 << 10

// call describes one operation of the API.
type call struct {
	method, path string
	who          credential
	members      bool   // a relay that has joined may use its key in place of the meter key
	removed      bool   // so may one that was removed; see [mayUploadLastUsage]
	publishers   bool   // a publisher may use its token in place of a viewer's
	role         Role   // of operators; "" = Read for GET, else Administer
	name         string // operationId, and its label in metrics
	summary      string
	replacedBy   string       // the call to use instead; "" = this one is not deprecated
	tag          string       // "" = by its path and its callers; see tags
	frequent     bool         // accounts make it many times a second, as they do the calls for tokens
	status       int          // on success; 0 = 200, or 204 without a body
	body         int64        // limit in bytes; 0 = smallBody
	sent         reflect.Type // type of the body, where the handler decodes it itself
	also         reflect.Type // type of a 202 response, besides 200 with a Descriptor
	csv          reflect.Type // type of the response, where it can also be CSV
	lines        reflect.Type // type of a line of the response, which is JSON lines
	mesh         reflect.Type // type of the response, where relays can ask for it in place of an array of URLs
	refused      refusals     // responses that clients act on
}

// needs returns the role that an operator needs.
func (c call) needs() Role {
	switch {
	case c.role != "":
		return c.role
	case c.method == http.MethodGet:
		return Read
	}
	return Administer
}

// byOperators reports whether operators may make the call.
func (c call) byOperators() bool {
	return c.who == operatorKey || c.who == ownerKey || c.who == accountCall
}

// audited reports whether the audit trail tells of the call. It has all changes, and the tokens with which operators reach the
// media of customers. Those that accounts get for themselves are only listed by GET /v1/tokens, and their timed events not at all.
func (c call) audited(by caller) bool {
	return c.byOperators() && c.method != http.MethodGet && (by.scope == "" || !c.isFrequent())
}

// forToken reports whether accounts get a token with the call.
func (c call) forToken() bool {
	return slices.Contains(store.TokenCalls, c.name)
}

// refusals are descriptions by status code.
type refusals map[string]string

// Refusals of calls with a viewer's token, and of calls for a seat.
var (
	seatLost = refusals{
		"401": "The token is not valid, or its seat is unknown, as after the store was restored from a backup: take another seat",
		"410": "The seat has ended: its turn is over, its viewer was kicked, or is anonymous and has been gone for too long",
		"503": "The holder of a ticket has left the seat, and all are taken now: ask again after Retry-After, which keeps a place in the waiting room",
	}
	seatRefused = refusals{"404": "The caller has no such stream", "503": "The store takes no changes, the waiting room is full, or the account is suspended or at a limit: ask again after Retry-After"}
)

// register adds every operation of the API.
func (s *Server) register(api huma.API) {
	accounts, streams, recordings, hooks := s.accounts, s.streams, s.recordings, s.hooks
	tokens, viewers, agents, relays := s.tokens, s.viewers, s.agents, s.relays
	diagnoses := diagnosisAPI{streams, s.answers}

	add(s, api, call{method: "POST", path: "/v1/accounts", who: operatorKey, name: "add-account", summary: "Create an account. Its key is in this response only", status: 201}, accounts.addAccount)
	add(s, api, call{method: "GET", path: "/v1/accounts", who: operatorKey, name: "list-accounts", summary: "List accounts"}, accounts.listAccounts)
	add(s, api, call{method: "GET", path: "/v1/accounts/{scope}", who: operatorKey, name: "account", summary: "Show an account and what it uses"}, accounts.oneAccount)
	add(s, api, call{method: "PATCH", path: "/v1/accounts/{scope}", who: operatorKey, name: "change-account", summary: "Change the name or the limits of an account, suspend or resume it; absent fields stay the same"}, accounts.changeAccount)
	add(s, api, call{method: "POST", path: "/v1/accounts/{scope}/keys", who: operatorKey, name: "add-account-key", summary: "Create another key of an account. It is in this response only", status: 201}, accounts.addAccountKey)
	add(s, api, call{method: "GET", path: "/v1/accounts/{scope}/keys", who: operatorKey, name: "list-account-keys", summary: "List the keys of an account"}, accounts.listAccountKeys)
	add(s, api, call{method: "DELETE", path: "/v1/accounts/{scope}/keys/{key}", who: operatorKey, name: "remove-account-key", summary: "Withdraw a key of an account, with the tokens and stream keys that were made with it"}, accounts.removeAccountKey)
	add(s, api, call{method: "DELETE", path: "/v1/accounts/{scope}", who: operatorKey, name: "remove-account", summary: "Delete an account with its streams, and close its tokens"}, accounts.removeAccount)

	add(s, api, call{method: "POST", path: "/v1/streams", who: accountCall, role: Operate, name: "add-stream", summary: "Create a stream", status: 201}, streams.addStream)
	add(s, api, call{method: "GET", path: "/v1/streams", who: accountCall, name: "list-streams", summary: "List streams"}, streams.listStreams)
	add(s, api, call{method: "GET", path: "/v1/streams/{id}", who: accountCall, name: "stream", summary: "Show a stream"}, streams.oneStream)
	add(s, api, call{method: "PATCH", path: "/v1/streams/{id}", who: accountCall, role: Operate, name: "change-stream", summary: "Change seats, turn, access or protection; absent fields stay the same"}, streams.changeStream)
	add(s, api, call{method: "DELETE", path: "/v1/streams/{id}", who: accountCall, role: Operate, name: "remove-stream", summary: "Delete a stream, and close its tokens"}, streams.removeStream)
	add(s, api, call{method: "GET", path: "/v1/streams/{id}/status", who: accountCall, name: "stream-status", summary: "Show whether a stream is live, its viewers, its bitrate, its health and its format"}, diagnoses.status)
	add(s, api, call{method: "GET", path: "/v1/streams/{id}/audience", who: accountCall, name: "stream-audience", summary: "Show the viewers of a stream over time"}, streams.streamAudience)
	add(s, api, call{method: "GET", path: "/v1/streams/{id}/diagnosis", who: accountCall, name: "stream-diagnosis", summary: "Say whether a stream was good, and if not, where the fault was"}, diagnoses.stream)
	add(s, api, call{method: "GET", path: "/v1/streams/{id}/viewers", who: accountCall, name: "list-viewers", summary: "List the present and past viewers of a stream, and how they fared"}, diagnoses.listViewers)
	add(s, api, call{method: "GET", path: "/v1/streams/{id}/viewers/diagnosis", who: accountCall, name: "viewer-diagnosis", summary: "Say whether a viewer's playback was good, and if not, where the fault was"}, diagnoses.viewer)
	add(s, api, call{method: "POST", path: "/v1/streams/{id}/events", who: accountCall, role: Operate, name: "add-event", summary: "Add a timed event to a live stream", status: 201, frequent: true}, s.timedEvents.addEvent)

	add(s, api, call{method: "POST", path: "/v1/streams/{id}/keys", who: accountCall, role: Operate, name: "add-stream-key", summary: "Create a key with which an encoder publishes the stream. It is in this response only", status: 201}, streams.addStreamKey)
	add(s, api, call{method: "GET", path: "/v1/streams/{id}/keys", who: accountCall, name: "list-stream-keys", summary: "List the keys of a stream"}, streams.listStreamKeys)
	add(s, api, call{method: "DELETE", path: "/v1/streams/{id}/keys/{key}", who: accountCall, role: Operate, name: "remove-stream-key", summary: "Withdraw a key, and end what is published with it"}, streams.removeStreamKey)

	add(s, api, call{method: "GET", path: "/v1/timelines", who: accountCall, name: "list-timelines", summary: "List the recorded shows of an account or a stream"}, recordings.listTimelines)
	add(s, api, call{method: "GET", path: "/v1/timelines/{id}", who: accountCall, name: "timeline", summary: "Show a timeline"}, recordings.timeline)
	add(s, api, call{method: "POST", path: "/v1/timelines/{id}/clip", who: accountCall, role: Operate, name: "timeline-clip", summary: "Get addresses at which a timeline, or a part of it, can be played and downloaded"}, recordings.timelineClip)
	add(s, api, call{method: "PATCH", path: "/v1/timelines/{id}", who: accountCall, role: Operate, name: "change-timeline", summary: "Open a timeline to the anonymous viewers of its stream, or close it"}, recordings.changeTimeline)
	add(s, api, call{method: "DELETE", path: "/v1/timelines/{id}", who: accountCall, role: Operate, name: "remove-timeline", summary: "Have archives delete the runs of a timeline", status: 202}, recordings.removeTimeline)

	add(s, api, call{method: "GET", path: "/v1/recordings", who: accountCall, name: "list-recordings", summary: "List the recorded runs of an account, a stream or a timeline"}, recordings.listRecordings)
	add(s, api, call{method: "POST", path: "/v1/recordings/{id}/clip", who: accountCall, role: Operate, name: "clip", summary: "Get addresses at which a recording, or a part of it, can be played and downloaded"}, recordings.clip)
	add(s, api, call{method: "PATCH", path: "/v1/recordings/{id}", who: accountCall, role: Operate, name: "change-recording", summary: "Open a recording to the anonymous viewers of its stream, or close it"}, recordings.changeRecording)
	add(s, api, call{method: "PATCH", path: "/v1/streams/{id}/recordings", who: accountCall, role: Operate, name: "change-stream-recordings", tag: "recordings", summary: "Open or close all that a stream has recorded so far"}, recordings.changeOfStream)
	add(s, api, call{method: "DELETE", path: "/v1/recordings/{id}", who: accountCall, role: Operate, name: "remove-recording", summary: "Have archives delete a recording", status: 202}, recordings.removeRecording)
	add(s, api, call{method: "DELETE", path: "/v1/streams/{id}/recordings", who: accountCall, role: Operate, name: "remove-stream-recordings", tag: "recordings", summary: "Have archives delete what a stream has recorded so far", status: 202}, recordings.removeOfStream)
	add(s, api, call{method: "DELETE", path: "/v1/accounts/{scope}/recordings", who: accountCall, name: "remove-account-recordings", tag: "recordings", summary: "Have archives delete what an account has recorded so far", status: 202}, recordings.removeOfAccount)

	add(s, api, call{method: "POST", path: "/v1/webhooks", who: accountCall, name: "add-webhook", summary: "Create a webhook for the events of an account. Its secret is in this response only", status: 201}, hooks.addWebhook)
	add(s, api, call{method: "GET", path: "/v1/webhooks", who: accountCall, name: "list-webhooks", summary: "List the webhooks of an account, and what became of their events"}, hooks.listWebhooks)
	add(s, api, call{method: "POST", path: "/v1/webhooks/{id}/test", who: accountCall, role: Operate, name: "test-webhook", summary: "Queue a test event for a webhook"}, hooks.testWebhook)
	add(s, api, call{method: "DELETE", path: "/v1/webhooks/{id}", who: accountCall, name: "remove-webhook", summary: "Delete a webhook and the events that wait for it"}, hooks.removeWebhook)

	add(s, api, call{method: "POST", path: "/v1/tokens/publisher", who: accountCall, role: Operate, name: "publisher-token", summary: "Create a token for publishing a stream"}, tokens.publisherToken)
	add(s, api, call{method: "POST", path: "/v1/tokens/ingest", who: streamKey, name: "ingest-token", summary: "Create a token for publishing the stream of a stream key"}, tokens.ingestToken)
	add(s, api, call{method: "POST", path: "/v1/tokens/viewer", who: accountCall, role: Operate, name: "viewer-token", summary: "Give a viewer a seat", also: reflect.TypeFor[Waiting](), refused: seatRefused}, viewers.viewerToken)
	add(s, api, call{method: "POST", path: "/v1/play/{id}/admit", who: everybody, name: "admit", summary: "Take a seat in a public stream", also: reflect.TypeFor[Waiting](), refused: seatRefused}, viewers.play)
	add(s, api, call{method: "POST", path: "/v1/tokens/refresh", who: viewerToken, publishers: true, name: "refresh", summary: "Renew the token of a viewer or a publisher", refused: seatLost}, viewers.refresh)
	add(s, api, call{method: "GET", path: "/v1/tokens", who: ownerKey, name: "list-tokens", summary: "List valid tokens and the relays where they are in use"}, tokens.listTokens)
	add(s, api, call{method: "DELETE", path: "/v1/tokens/{id}", who: ownerKey, role: Operate, name: "kick", summary: "Close a token, end its sessions on all relays, and end its seat"}, tokens.kick)
	add(s, api, call{method: "DELETE", path: "/v1/streams/{id}/viewers", who: accountCall, role: Operate, name: "kick-viewers", tag: "tokens", summary: "Close the tokens of all viewers of a stream, and end their sessions and seats"}, tokens.kickViewers)
	add(s, api, call{method: "POST", path: "/v1/measurements", who: viewerToken, name: "measure", summary: "Report measured latencies of relays, or stalls"}, s.players.measure)
	add(s, api, call{method: "POST", path: reportsPath("{id}", ""), who: playerToken, name: "add-reports", summary: "Report what a player shows, in the event mode of CMCD version 2 (CTA-5004-B)",
		body: cmcd.MaxBody, refused: reportsRefused}, s.players.addReports)

	add(s, api, call{method: "POST", path: "/v1/fleet/heartbeat", who: meterKey, members: true, name: "heartbeat", summary: "Report the state of a relay and get orders for it",
		body: heartbeat.MaxBody, sent: reflect.TypeFor[heartbeat.Beat]()}, agents.heartbeat)
	add(s, api, call{method: "POST", path: apitypes.EvidencePath, who: meterKey, members: true, name: "add-evidence", summary: "Upload what a relay has measured of its broadcasts and viewers",
		body: maxEvidenceBody, sent: reflect.TypeFor[evidenceReport]()}, s.uploads.evidence.addEvidence)
	add(s, api, call{method: "POST", path: "/v1/fleet/scope-file", who: meterKey, name: "scope-file", summary: "Get the scope file, for an agent without a relay"}, agents.scopeFile)
	add(s, api, call{method: "POST", path: apitypes.PollPath, who: meterKey, name: servicePollCall, summary: "Report how a service is, and get what has changed of its rules, limits and scope file", body: maxServiceBody}, s.services.poll)
	add(s, api, call{method: "POST", path: apitypes.UploadPath, who: meterKey, name: "service-upload", summary: "Upload the usage of a service, or the inventory of an archive", body: maxUploadBody}, s.uploads.upload)
	add(s, api, call{method: "GET", path: "/v1/fleet/services", who: operatorKey, name: "list-services", summary: "List the ingests, archives, HLS servers and transcoders"}, s.services.listServices)
	add(s, api, call{method: "DELETE", path: "/v1/fleet/services/{id}", who: operatorKey, role: Operate, name: "forget-service", summary: "Forget a service that is gone for good"}, s.services.forgetService)
	add(s, api, call{method: "POST", path: "/v1/usage", who: meterKey, members: true, removed: true, name: "add-usage", summary: "Upload records of ended sessions; duplicates are ignored",
		body: maxUsageBody, sent: reflect.TypeFor[usageReport]()}, s.usage.addUsage)
	add(s, api, call{method: "POST", path: "/v1/usage/running", who: meterKey, members: true, removed: true, name: "add-running-usage", summary: "Upload the totals of open sessions and links; what is known is ignored",
		body: maxRunningBody, sent: reflect.TypeFor[runningReport]()}, s.usage.addRunning)
	add(s, api, call{method: "GET", path: "/v1/usage", who: ownerKey, name: "usage", summary: "Sum up the usage of an account within a period, as JSON or CSV",
		csv: reflect.TypeFor[UsageDocumentBody]()}, s.usage.report)
	add(s, api, call{method: "GET", path: "/v1/cluster/connect", who: relayAccess, name: "connect", summary: "List the relays that a relay pulls from",
		mesh: reflect.TypeFor[meshDocument]()}, agents.connect)

	add(s, api, call{method: "POST", path: "/v1/members/tickets", who: operatorKey, name: "invite", summary: "Create a ticket with which one relay can join within an hour", status: 201}, s.joins.invite)
	add(s, api, call{method: "POST", path: "/v1/members", who: everybody, name: "join", tag: agentsTag, summary: "Join the fleet with a ticket"}, s.joins.join)
	add(s, api, call{method: "POST", path: "/v1/members/check-in", who: memberKey, name: "check-in", summary: "Confirm a membership, or change the relay's address", refused: refusals{"409": "Another relay has the address", "410": "The relay was removed"}}, s.joins.checkIn)
	add(s, api, call{method: "GET", path: "/v1/members", who: operatorKey, name: "list-members", summary: "List the relays that have joined"}, s.joins.list)
	add(s, api, call{method: "DELETE", path: "/v1/members/{id}", who: operatorKey, name: "remove-member", summary: "End the access of a relay that has joined"}, s.joins.remove)
	add(s, api, call{method: "GET", path: "/v1/prices", who: operatorKey, name: "list-prices", summary: "List the prices of the regions that are not in the fleet file"}, s.joins.listPrices)
	add(s, api, call{method: "PATCH", path: "/v1/prices/{region}", who: operatorKey, name: "set-prices", summary: "Set prices of a region that is not in the fleet file; absent ones stay the same"}, s.joins.setPrices)
	add(s, api, call{method: "DELETE", path: "/v1/prices/{region}", who: operatorKey, name: "clear-prices", summary: "Return a region to the general prices"}, s.joins.clearPrices)

	add(s, api, call{method: "GET", path: "/v1/fleet", who: operatorKey, name: "fleet", summary: "Show the state of the fleet, for operators"}, relays.overview)
	add(s, api, call{method: "GET", path: "/v1/fleet/copies", who: operatorKey, name: "copies", summary: "Show at how many relays each stream has viewers"}, relays.copies.list)
	add(s, api, call{method: "GET", path: "/v1/fleet/tree", who: operatorKey, name: "tree", summary: "Show the planned tree of a stream, with its cost and delays"}, relays.tree)
	add(s, api, call{method: "GET", path: "/v1/costs", who: operatorKey, name: "costs", summary: "Show what the traffic of regions and links has cost, and each account's share"}, s.costs.costs)
	add(s, api, call{method: "GET", path: "/v1/playback", who: operatorKey, name: "playback", summary: "Show what players report in each region: time to the first frame, and stalls"}, s.players.playbackFigures)
	add(s, api, call{method: "POST", path: "/v1/fleet/confirm", who: operatorKey, name: "confirm-restore", summary: "After a restore, let keys and tokens count, and make the streams public that were"}, relays.confirmRestore)
	add(s, api, call{method: "POST", path: "/v1/fleet/{node}/cordon", who: operatorKey, role: Operate, name: "cordon", summary: "Close a relay to new viewers, or reopen it"}, relays.cordon)
	add(s, api, call{method: "POST", path: "/v1/fleet/alerts/test", who: operatorKey, role: Operate, name: "test-alert", summary: "Send a test alert to every channel"}, relays.testAlert)
	add(s, api, call{method: "POST", path: "/v1/fleet/alerts/{name}/acknowledge", who: operatorKey, role: Operate, name: "acknowledge", summary: "Stop the reminders of what goes on"}, relays.acknowledge)
	add(s, api, call{method: "GET", path: "/v1/changes", who: operatorKey, name: "changes", summary: "Show the audit trail as JSON lines, oldest first",
		lines: reflect.TypeFor[Change]()}, s.audit.changes)
	add(s, api, call{method: "GET", path: "/v1/status", who: everybody, name: "status", summary: "Show the public status of the fleet"}, relays.status)
	add(s, api, call{method: "GET", path: "/v1/health", who: probes, name: "serving", summary: "Respond with 200 while viewers and encoders can be served", refused: notServing}, s.serving)
	add(s, api, call{method: "GET", path: "/health", who: probes, name: "health", summary: "Respond while this instance is running"}, s.health)

	add(s, api, call{method: "GET", path: "/v1/archives", who: operatorKey, name: "list-archives", replacedBy: "GET /v1/fleet/services", summary: "List the archives that have reported"}, recordings.listArchives)
	add(s, api, call{method: "DELETE", path: "/v1/archives/{id}", who: operatorKey, name: "forget-archive", replacedBy: "DELETE /v1/fleet/services/{id}?recordings=true", summary: "Forget an archive that is gone for good, and the list of its recordings"}, s.services.forgetArchive)
	add(s, api, call{method: "POST", path: "/v1/fleet/services/{id}/report", who: meterKey, name: serviceReportCall, replacedBy: "POST /v1/fleet/poll", summary: "Report the state of an ingest, an archive or an HLS server", body: maxServiceBody}, s.services.report)
	add(s, api, call{method: "GET", path: "/v1/fleet/recordings", who: meterKey, name: "recording-rules", replacedBy: "POST /v1/fleet/poll", summary: "Get the streams to record and the limits of accounts, for an archive"}, recordings.recordingRules)
	add(s, api, call{method: "POST", path: "/v1/archives/{id}/report", who: meterKey, name: "archive-report", replacedBy: "POST /v1/fleet/upload", summary: "Report the recordings of an archive and get orders for it", body: maxUploadBody}, s.uploads.archiveReport)
}

// add registers a handler. Each call may use the store for storeTime.
func add[I, O any](s *Server, api huma.API, c call, handle func(context.Context, *I) (*O, error)) {
	op := huma.Operation{
		Method: c.method, Path: c.path, OperationID: c.name, Summary: c.summary, DefaultStatus: c.status,
		Tags:         []string{c.group()},
		MaxBodyBytes: cmp.Or(c.body, smallBody),
		Middlewares:  huma.Middlewares{s.metrics.measure, s.gate.admit(c)},
	}
	switch c.who {
	case everybody, probes:
	case playerToken:
		op.Security = []map[string][]string{{string(viewerToken): {}}, {}}
	case accountCall:
		op.Security = []map[string][]string{{string(accountKey): {}}, {string(operatorKey): {}}}
	default:
		op.Security = []map[string][]string{{string(c.who): {}}}
	}
	if c.replacedBy != "" {
		op.Deprecated, op.Description = true, "Deprecated: use "+c.replacedBy+"."
	}
	if c.members {
		op.Security = append(op.Security, map[string][]string{string(memberKey): {}})
	}
	if c.byOperators() {
		op.Extensions = map[string]any{"x-role": c.needs()}
	}
	if c.takesKey() {
		op.Parameters = []*huma.Param{keyParameter(c)}
		op.Middlewares = append(op.Middlewares, noteAttempt)
	}
	schemas := api.OpenAPI().Components.Schemas
	content := func(t reflect.Type) map[string]*huma.MediaType {
		return map[string]*huma.MediaType{"application/json": {Schema: schemas.Schema(t, true, c.name)}}
	}
	refusal := func(description string) *huma.Response {
		return &huma.Response{Description: description, Content: map[string]*huma.MediaType{
			"application/problem+json": {Schema: schemas.Schema(reflect.TypeFor[Problem](), true, "Problem")},
		}}
	}
	op.Responses = map[string]*huma.Response{"default": refusal("Problem")}
	for status, description := range c.refused {
		op.Responses[status] = refusal(description)
	}
	if c.sent != nil {
		op.RequestBody, op.SkipValidateBody = &huma.RequestBody{Required: true, Content: content(c.sent)}, true
	}
	if c.also != nil {
		op.Responses["200"] = &huma.Response{Description: "OK", Content: content(reflect.TypeFor[Descriptor]())}
		op.Responses["202"] = &huma.Response{Description: "All seats are taken: ask again with the ticket", Content: content(c.also)}
	}
	if c.csv != nil {
		op.Responses["200"] = &huma.Response{Description: "OK", Content: content(c.csv)}
		op.Responses["200"].Content[csvType] = &huma.MediaType{Schema: &huma.Schema{Type: "string"}}
	}
	if c.mesh != nil {
		op.Responses["304"] = &huma.Response{Description: "The list has not changed"}
		op.Responses["200"] = &huma.Response{Description: "OK", Content: map[string]*huma.MediaType{
			"application/json": {Schema: &huma.Schema{Type: huma.TypeArray, Items: &huma.Schema{Type: huma.TypeString}}},
			meshType:           {Schema: schemas.Schema(c.mesh, true, c.name)},
		}}
	}
	if c.lines != nil {
		op.Responses["200"] = &huma.Response{Description: "OK", Content: map[string]*huma.MediaType{linesType: {Schema: schemas.Schema(c.lines, true, c.name)}}}
	}
	s.metrics.expose(c.name)
	huma.Register(api, op, func(ctx context.Context, in *I) (*O, error) {
		if scope := callerOf(ctx).scope; scope != "" && c.who != viewerToken { // renewals must go on while the store hangs
			leave, err := s.limits.Enter(ctx, scope)
			if err != nil {
				return nil, s.explain(err)
			}
			defer leave()
		}
		ctx, cancel := context.WithTimeout(store.WithAccount(ctx, callerOf(ctx).scope), storeTime)
		defer cancel()
		out, err := once(ctx, s.retries, c, func(ctx context.Context) (out *O, err error) {
			err = s.audit.recorded(ctx, c.name, func(ctx context.Context) (err error) {
				out, err = handle(ctx, in)
				return err
			})
			return out, err
		})
		if err != nil {
			return nil, s.explain(err)
		}
		return out, nil
	})
}

// handler serves the public listener.
func (s *Server) handler() http.Handler {
	mux := http.NewServeMux()
	api := humago.New(mux, huma.Config{OpenAPI: newDocument(), Formats: formats(), DefaultFormat: "application/json"})
	s.register(api)
	// Types that handlers decode themselves have more optional fields than their Go type says.
	for name, needed := range map[string][]string{"Beat": {"node", "seq", "relay_ok"}, "Live": nil, "UsageReport": {"records"}, "RunningReport": {"records"}, "Record": {"id"}} {
		api.OpenAPI().Components.Schemas.Map()[name].Required = needed
	}
	document := sync.OnceValue(func() []byte { // encoding it would double the time that New takes
		return publishedDocument(api.OpenAPI())
	})
	mux.HandleFunc("GET /v1/openapi.json", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/openapi+json")
		_, _ = w.Write(document())
	})
	s.pages(mux)
	return browsers(problems(mux))
}

// problems answers requests that match no operation with a Problem.
func problems(mux *http.ServeMux) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/v1/") {
			accept := "application/json" // huma panics over some Accept headers
			if wantsCSV(r) {
				accept = csvType
			}
			r.Header.Set("Accept", accept)
			r.Header.Set("Content-Type", "application/json") // every body is JSON, whatever the client calls it
			w.Header().Set("Cache-Control", "no-store")      // responses hold tokens; handlers may override this
			w.Header().Set("X-Content-Type-Options", "nosniff")
		}
		if !readable(r) {
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusBadRequest)
			w.Write(problem(http.StatusBadRequest, "the address is not text").body())
			return
		}
		if _, pattern := mux.Handler(r); pattern == "" {
			w = &plain{ResponseWriter: w}
		}
		mux.ServeHTTP(w, r)
	})
}

// plain replaces the plain-text errors of http.ServeMux.
type plain struct{ http.ResponseWriter }

func (p *plain) WriteHeader(status int) {
	p.Header().Set("Content-Type", "application/problem+json")
	p.ResponseWriter.WriteHeader(status)
	_, _ = p.ResponseWriter.Write(problem(status, "no such call").as(codeNoSuchCall).body()) // the caller may have left
}

func (p *plain) Write(b []byte) (int, error) { return len(b), nil }

// browsers allows pages of any origin to make the viewers' calls. Their credential is never in a cookie.
func browsers(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !forPages(r.URL.Path) {
			next.ServeHTTP(w, r)
			return
		}
		h := w.Header()
		h.Set("Access-Control-Allow-Origin", "*")
		if r.Method == http.MethodOptions {
			h.Set("Access-Control-Allow-Methods", "POST")
			h.Set("Access-Control-Allow-Headers", "Authorization, Content-Type")
			h.Set("Access-Control-Max-Age", "86400")
			w.WriteHeader(http.StatusNoContent)
			return
		}
		h.Set("Access-Control-Expose-Headers", "Retry-After")
		next.ServeHTTP(w, r)
	})
}

func forPages(path string) bool {
	return path == "/v1/tokens/refresh" || path == "/v1/measurements" ||
		strings.HasPrefix(path, "/v1/play/") && (strings.HasSuffix(path, "/admit") || strings.HasSuffix(path, "/reports"))
}
