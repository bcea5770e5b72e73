package control

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/moqmesh/moqmesh/control/internal/apidoc"
	"github.com/moqmesh/moqmesh/control/internal/idempotency"
	"github.com/moqmesh/moqmesh/internal/build"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/evidence"
)

// tags group the calls. Generators make a class of each, so a released call keeps its tag.
var tags = []struct {
	name, description string
	segments          []string // behind /v1/, of the paths whose calls have this tag unless they name another
}{
	{"accounts", "Accounts and their keys", []string{"accounts"}},
	{"streams", "Streams, their keys and their status", []string{"streams"}},
	{"tokens", "Tokens of publishers, and seats of viewers", []string{"tokens", "play", "measurements"}},
	{"recordings", "Timelines, their runs, clips and archives", []string{"timelines", "recordings", "archives"}},
	{"webhooks", "The webhooks of accounts", []string{"webhooks"}},
	{"usage", "Usage, costs and prices", []string{"usage", "costs", "prices"}},
	{"fleet", "Relays, alerts and changes", []string{"fleet", "members", "playback", "changes", "status", "health"}},
	{agentsTag, "Calls that relays, their agents and services make", []string{"cluster"}},
	{deliveriesTag, "The events that the API sends to webhooks", nil},
}

const (
	agentsTag     = "agents"
	deliveriesTag = "deliveries"
)

// group returns the tag of a call.
func (c call) group() string {
	if c.tag != "" {
		return c.tag
	}
	if c.who == meterKey || c.who == memberKey {
		return agentsTag
	}
	first, _, _ := strings.Cut(strings.TrimPrefix(c.path, "/v1")[1:], "/")
	for _, tag := range tags {
		if slices.Contains(tag.segments, first) {
			return tag.name
		}
	}
	panic("the call " + c.name + " has no tag")
}

const schemaPrefix = "#/components/schemas/"

// schemaNames are for the types whose own names would collide, in the document or in generated code.
var schemaNames = map[reflect.Type]string{
	reflect.TypeFor[apitypes.NewWebhook](): "MadeWebhookBody", // NewWebhook is the constructor of Webhook in Go
	reflect.TypeFor[apitypes.Event]():      "WebhookEvent",
}

func schemaName(t reflect.Type, hint string) string {
	if name, ok := schemaNames[t]; ok {
		return name
	}
	return huma.DefaultSchemaNamer(t, hint)
}

// newDocument returns the API document without its calls.
func newDocument() *huma.OpenAPI {
	schemes := make(map[string]*huma.SecurityScheme)
	for who, description := range map[credential]string{
		viewerToken: "the token of a descriptor", accountKey: "ak_…", streamKey: "sk_…", operatorKey: "ok_…",
		ownerKey: "ak_… or ok_…", memberKey: "mk_…", meterKey: "the key of the agents",
		relayAccess: "a node token; or a client certificate",
	} {
		schemes[string(who)] = &huma.SecurityScheme{Type: "http", Scheme: "bearer", Description: description}
	}
	schemas := huma.NewMapRegistry(schemaPrefix, schemaName)
	schemas.RegisterTypeAlias(reflect.TypeFor[evidence.Report](), reflect.TypeFor[evidenceReport]())
	doc := &huma.OpenAPI{
		Info: &huma.Info{
			Title: "moqmesh control API", Version: build.Read().Version,
			Description: "Later releases add fields and values to responses. Ignore those that you do not know.",
		},
		Components: &huma.Components{SecuritySchemes: schemes, Schemas: schemas},
		Webhooks:   deliveries(schemas),
	}
	for _, tag := range tags {
		doc.Tags = append(doc.Tags, &huma.Tag{Name: tag.name, Description: tag.description})
	}
	return doc
}

// eventSummaries has the types of the events that webhooks get.
var eventSummaries = map[string]string{
	apitypes.StreamLive:       "A publisher has connected to an idle stream",
	apitypes.StreamIdle:       "A stream has lost its last publisher",
	apitypes.EncoderChanged:   "Another encoder has taken over a stream",
	apitypes.TimelineReady:    "A recorded show has ended",
	apitypes.RecordingReady:   "The recording of one run has ended",
	apitypes.RecordingMissing: "A live stream with record is not being recorded",
	apitypes.RecordingResumed: "A stream is being recorded again",
	apitypes.LimitNear:        "The account is near a limit",
	apitypes.LimitReached:     "The account has reached a limit",
	apitypes.WebhookTest:      "Somebody has asked for a test",
}

// deliveries describes the requests that webhooks get, by the type of their event.
func deliveries(schemas huma.Registry) map[string]*huma.PathItem {
	event := schemas.Schema(reflect.TypeFor[apitypes.Event](), true, "")
	header := func(name, description string) *huma.Param {
		text := &huma.Schema{Type: huma.TypeString}
		return &huma.Param{Name: name, In: "header", Description: description, Required: true, Schema: text}
	}
	all := make(map[string]*huma.PathItem)
	for kind, summary := range eventSummaries {
		all[kind] = &huma.PathItem{Post: &huma.Operation{
			OperationID: "on-" + strings.NewReplacer(".", "-", "_", "-").Replace(kind),
			Summary:     summary,
			Tags:        []string{deliveriesTag},
			Parameters: []*huma.Param{
				header("webhook-id", "the same for each attempt to deliver the event"),
				header("webhook-timestamp", "time of the attempt, in Unix seconds"),
				header("webhook-signature", "according to Standard Webhooks, with the secret of the webhook"),
			},
			RequestBody: &huma.RequestBody{
				Required: true, Content: map[string]*huma.MediaType{"application/json": {Schema: event}},
			},
			Responses: map[string]*huma.Response{"2XX": {Description: "The event has arrived"}},
		}}
	}
	return all
}

// keyParameter describes the header Idempotency-Key of a call.
func keyParameter(c call) *huma.Param {
	return &huma.Param{
		Name: idempotency.Header, In: "header", Schema: &huma.Schema{Type: huma.TypeString},
		Description: fmt.Sprintf("a random text, such as a UUID; a retry with it gets the first answer for %.0f minutes",
			c.keeps().Minutes()),
	}
}

// nullableObjects returns the fields that hold an object or null, by schema. huma describes them as objects only.
func nullableObjects(schemas huma.Registry) map[string][]string {
	all := make(map[string][]string)
	for name, schema := range schemas.Map() {
		for _, f := range reflect.VisibleFields(schemas.TypeFromRef(schemaPrefix + name)) {
			field := f.Tag.Get("json") // with omitempty it is never null, and matches no property
			if p := schema.Properties[field]; p != nil && p.Ref != "" && f.Type.Kind() == reflect.Pointer {
				all[name] = append(all[name], field)
			}
		}
	}
	return all
}

// publishedDocument returns what /v1/openapi.json serves.
func publishedDocument(doc *huma.OpenAPI) []byte {
	encoded, err := json.Marshal(doc)
	if err == nil {
		encoded, err = apidoc.Publish(encoded, nullableObjects(doc.Components.Schemas))
	}
	if err != nil { // these are our own types
		panic(err)
	}
	return encoded
}
