package up

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// linkLife is how long the links to a private stream are valid. It is the longest lifetime of a token, since HLS players renew none.
const linkLife = 24 * time.Hour

// linkViewer is the subject of those links, so that all of them share one seat.
const linkViewer = "moqmesh-up"

// Summary is what users need to know about a running machine. It leaves out what they have deleted since the first start.
type Summary struct {
	Member bool     `json:"member,omitempty"`
	Folder string   `json:"state"`
	Node   string   `json:"node"`
	Region string   `json:"region"`
	Relay  string   `json:"relay"`
	API    string   `json:"api"`
	Ports  []string `json:"ports,omitempty"` // to open in a firewall; nil without a name

	// The rest is only set on a server, and holds secrets.

	Operator    string                   `json:"operator,omitempty"`
	OperatorKey string                   `json:"operator_key,omitempty"`
	AccountKey  string                   `json:"account_key,omitempty"`
	Stream      string                   `json:"stream,omitempty"`
	Ingest      apitypes.IngestAddresses `json:"ingest,omitzero"`
	Watch       string                   `json:"watch,omitempty"`
	HLS         string                   `json:"hls,omitempty"`
	Private     bool                     `json:"private,omitempty"` // Watch and HLS have tokens
	Notes       []string                 `json:"notes,omitempty"`   // why something is missing
}

// Show returns the summary of the machine that is running in a folder.
func Show(ctx context.Context, o Options) (Summary, error) {
	record, p, err := load(o)
	switch {
	case err != nil:
		return Summary{}, err
	case !o.Folder.Running():
		return Summary{}, fmt.Errorf("nothing is running with the folder %s", o.Folder)
	case p.member != nil:
		return p.baseSummary(), nil
	case record.Stream.ID == "":
		return Summary{}, errors.New("the server is still starting")
	}
	return p.summarize(ctx, record)
}

func (p *layout) baseSummary() Summary {
	s := Summary{Folder: string(p.folder), Node: p.node(), Region: p.Region, Relay: p.relayURL(), API: p.publicURL()}
	if p.member != nil {
		s.Member, s.Region, s.API = true, p.member.Region, p.member.API
	}
	s.Ports = p.firewallPorts(p.member != nil)
	return s
}

// summarize asks the API for the addresses of the first stream.
func (p *layout) summarize(ctx context.Context, record state.Record) (Summary, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	s := p.baseSummary()
	api, err := p.folder.API()
	if err != nil {
		return s, err
	}
	s.Operator, s.OperatorKey = s.API+"operator", api.Key
	if s.AccountKey, err = validKey(ctx, record.Account, api.Account(record.Account.ID)); err == nil {
		err = s.addStream(ctx, api, record.Stream)
	}
	if statusOf(err) == http.StatusNotFound {
		s.note("The first stream was deleted. Create others on the operator's page.")
		return s, nil
	}
	return s, err
}

func (s *Summary) note(text string) { s.Notes = append(s.Notes, text) }

func (s *Summary) addStream(ctx context.Context, api *controlapi.Client, saved state.Credential) error {
	stream, _, err := api.Stream(saved.ID).Get(ctx)
	if err != nil {
		return err
	}
	key, err := validKey(ctx, saved, api.Stream(saved.ID).Resource)
	if err != nil {
		return err
	}
	if s.Stream, s.Ingest = stream.ID, stream.Ingest; key != "" {
		for _, address := range []*string{&s.Ingest.RTMP, &s.Ingest.RTMPS, &s.Ingest.SRT, &s.Ingest.WHIP} {
			*address = strings.Replace(*address, apitypes.KeyPlaceholder, key, 1)
		}
	} else {
		s.note("The first stream key was withdrawn. Create another on the operator's page.")
	}
	if stream.Public {
		s.Watch, s.HLS = stream.Watch, stream.HLS
		return nil
	}
	if stream.Seats != nil {
		s.note("There is no link to watch, because it would take one of the stream's seats.")
		return nil
	}
	var seat struct{ Token string }
	link := controlapi.Fields{"stream": stream.ID, "subject": linkViewer, "ttl_s": linkLife.Seconds(), "ends_at": time.Now().Add(linkLife).Unix()}
	_, err = api.Change(ctx, http.MethodPost, "/v1/tokens/viewer", link, &seat)
	if refusal, ok := errors.AsType[controlapi.Problem](err); ok && refusal.Code != apitypes.RestoreUnconfirmed { // which is worth waiting for
		s.note("There is no link to watch: " + err.Error() + ".")
		return nil
	}
	if s.Private = seat.Token != ""; s.Private {
		s.Watch, s.HLS = stream.Watch+"#token="+seat.Token, strings.Replace(stream.HLS, apitypes.TokenPlaceholder, seat.Token, 1)
	}
	return err
}

// validKey returns a saved key, or "" if it was withdrawn.
func validKey[T any](ctx context.Context, saved state.Credential, of controlapi.Resource[T]) (string, error) {
	keys, _, err := of.Keys(ctx)
	if slices.ContainsFunc(keys, func(k apitypes.StreamKey) bool { return k.ID == saved.KeyID }) {
		return saved.Key, nil
	}
	return "", err
}

// awaitReports waits until the API has heard from the services whose ids have a suffix, and so knows their addresses.
func awaitReports(ctx context.Context, api *controlapi.Client, suffix string) error {
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	missing := []string{plan.IngestPart + suffix, plan.ArchivePart + suffix, plan.HLSPart + suffix}
	for range timing.Ticks(ctx, 100*time.Millisecond) {
		v, _, _ := api.Fleet(ctx) // an API that is down has heard from nobody
		missing = slices.DeleteFunc(missing, func(id string) bool {
			return slices.ContainsFunc(v.Services, func(s fleet.Service) bool { return s.ID == id && s.Status == fleet.Up })
		})
		if len(missing) == 0 {
			return nil
		}
	}
	return fmt.Errorf("not up according to the API: %s", strings.Join(missing, ", "))
}
