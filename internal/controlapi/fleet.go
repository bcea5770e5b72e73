package controlapi

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// Cordon closes a relay to new viewers, or reopens it.
func (a *Client) Cordon(ctx context.Context, node string, on bool) error {
	_, err := a.Send(ctx, http.MethodPost, "/v1/fleet/"+url.PathEscape(node)+"/cordon", Fields{"on": on})
	return err
}

// ConfirmRestore lets the keys and tokens of a restored store count, and returns the paths of the streams that are public again.
func (a *Client) ConfirmRestore(ctx context.Context) ([]string, error) {
	var answer struct{ Streams []string }
	doc, err := a.Send(ctx, http.MethodPost, "/v1/fleet/confirm", Fields{})
	if err == nil {
		err = json.Unmarshal(doc, &answer)
	}
	return answer.Streams, err
}

// Kick closes a token.
func (a *Client) Kick(ctx context.Context, tokenID string) error {
	return a.do(ctx, http.MethodDelete, "/v1/tokens/"+url.PathEscape(tokenID))
}

// TestAlerts sends a test alert to every channel.
func (a *Client) TestAlerts(ctx context.Context) (apitypes.ChannelTestBody, []byte, error) {
	return call[apitypes.ChannelTestBody](ctx, a, http.MethodPost, "/v1/fleet/alerts/test", nil)
}

// Acknowledge stops the reminders of an active alert.
func (a *Client) Acknowledge(ctx context.Context, name string) error {
	return a.do(ctx, http.MethodPost, "/v1/fleet/alerts/"+url.PathEscape(name)+"/acknowledge")
}

// Changes returns one page of the audit trail, and the JSON lines as they came.
func (a *Client) Changes(ctx context.Context, q url.Values) (all []apitypes.Change, doc []byte, err error) {
	doc, err = a.Ask(ctx, http.MethodGet, "/v1/changes?"+q.Encode(), "", nil)
	for d := json.NewDecoder(bytes.NewReader(doc)); d.More(); {
		var v apitypes.Change
		if err := d.Decode(&v); err != nil {
			return nil, nil, fmt.Errorf("read the audit trail: %w", err)
		}
		all = append(all, v)
	}
	return all, doc, err
}

// Usage adds up usage; q has the parameters of GET /v1/usage.
func (a *Client) Usage(ctx context.Context, q url.Values) (apitypes.UsageDocumentBody, []byte, error) {
	return call[apitypes.UsageDocumentBody](ctx, a, http.MethodGet, "/v1/usage?"+q.Encode(), nil)
}

// UsageCSV is Usage for a spreadsheet. It adds the format to q.
func (a *Client) UsageCSV(ctx context.Context, q url.Values) ([]byte, error) {
	q.Set("format", "csv")
	return a.Ask(ctx, http.MethodGet, "/v1/usage?"+q.Encode(), "", nil)
}

// Costs returns what traffic has cost; q has the parameters of GET /v1/costs.
func (a *Client) Costs(ctx context.Context, q url.Values) (apitypes.Costs, []byte, error) {
	return call[apitypes.Costs](ctx, a, http.MethodGet, "/v1/costs?"+q.Encode(), nil)
}

// Services returns all services of the fleet.
func (a *Client) Services(ctx context.Context) ([]fleet.ListedService, error) {
	return pages(ctx, a, "/v1/fleet/services", url.Values{}, "services", func(v fleet.ListedService) string { return v.ID })
}

// ForgetService drops a service from the fleet; with recordings, also the list of those that an archive has.
func (a *Client) ForgetService(ctx context.Context, id string, recordings bool) error {
	path := "/v1/fleet/services/" + url.PathEscape(id)
	if recordings {
		path += "?recordings=true"
	}
	return a.do(ctx, http.MethodDelete, path)
}
