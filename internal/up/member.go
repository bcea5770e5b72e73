package up

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/internal/up/parts"
	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/state"
	"github.com/moqmesh/moqmesh/token"
)

const (
	checkInPeriod = 2 * time.Second
	acceptTimeout = 3 * time.Second // more than the interval between heartbeats
	callTimeout   = 10 * time.Second

	// A member signs its own tokens, so they outlast any outage of the API. They are short-lived, because the relays that
	// it dials see them, and one of those may be removed later.
	tokenLife   = 3 * time.Hour
	tokenPeriod = time.Hour
	clockSkew   = 30 * time.Minute // tokens are dated back by this
)

// ErrRemoved ends a member for good.
var ErrRemoved = errors.New("this relay was removed from the fleet; to add it again, get a new ticket with 'moqmesh fleet invite'")

// chooseRole decides between server and member, and refuses to turn one into the other.
func (m *machine) chooseRole(p *layout) error {
	o, known := m.options, m.record.Member
	switch {
	case o.API == "" && known == nil:
		return p.checkStoreIsKept(m.record)
	case m.folder.HoldsServer():
		return fmt.Errorf("%s holds a server: to run a member beside it, give that its own --state and --port", m.folder)
	case o.Ticket == "" && known != nil && known.Removed:
		return ErrRemoved
	case known == nil || known.Removed || known.ID == "":
		if o.Ticket == "" {
			return fmt.Errorf("this machine has not joined a fleet yet: run the command that 'moqmesh fleet invite' prints, or delete %s to start a server", m.folder.Path(state.RecordFile))
		}
		if known != nil && (known.API != o.API || known.Removed) { // otherwise only the answer may have been lost
			if err := m.forgetKeys(); err != nil {
				return err
			}
		}
		p.member = &state.Member{API: o.API}
	case o.API != "" && o.API != known.API && o.Ticket == "":
		return fmt.Errorf("this machine is a member of %s: to join %s, get a ticket there with 'moqmesh fleet invite'", known.API, o.API)
	}
	m.record.Member = p.member
	if api, err := url.Parse(m.member.API); err != nil {
		return err
	} else if p.local() && api.Scheme == "https" {
		return errors.New("--name is missing: want the host name at which viewers reach this machine, such as edge1.example.com")
	}
	return nil
}

// runMember joins the fleet if need be, and runs a relay until ctx ends or the member is removed.
func (m *machine) runMember(ctx context.Context) error {
	err := m.serveFleet(ctx)
	if statusOf(err) != http.StatusGone {
		return err
	}
	m.record.Member.Removed = true
	saved := m.folder.Save(m.record)
	m.runner.Stop()
	m.uploadLastUsage(ctx, *m.record.Member)
	return errors.Join(ErrRemoved, saved, m.forgetKeys())
}

func (m *machine) serveFleet(ctx context.Context) error {
	// Viewers are offered a relay as soon as it has joined, so the certificate comes first.
	if err := m.awaitCertificate(ctx); err != nil {
		return err
	}
	if m.options.Ticket != "" {
		join := m.join
		if m.options.API != m.member.API {
			join = m.joinElsewhere
		}
		if err := join(ctx); err != nil {
			return err
		}
	}
	api, err := m.memberAPI(m.member.API)
	if err != nil {
		return err
	}
	key, _, err := plan.ClusterKey(m.folder)
	if err != nil {
		return err
	}
	if err := errors.Join(m.signToken(key), m.writeFiles()); err != nil {
		return err
	}
	tasks, ctx := errgroup.WithContext(ctx)
	tasks.Go(func() error { return m.keepCheckingIn(ctx) })
	tasks.Go(func() error { return m.renewToken(ctx, key) })
	tasks.Go(func() error {
		awaitAcceptance(ctx, api)
		if err := m.startRelay(ctx); err != nil {
			return err
		}
		m.ready(m.current().baseSummary())
		return m.makeChanges(ctx)
	})
	return tasks.Wait()
}

// awaitAcceptance gives the other relays a moment to learn of a new member, or they would refuse its first links.
func awaitAcceptance(ctx context.Context, api *controlapi.Client) {
	ctx, cancel := context.WithTimeout(ctx, acceptTimeout)
	defer cancel()
	for range timing.Ticks(ctx, 200*time.Millisecond) {
		if got, _ := api.CheckIn(ctx, apitypes.CheckIn{}); !got.Pending { // a member starts without the API
			return
		}
	}
}

func (m *machine) memberAPI(address string) (*controlapi.Client, error) {
	base, err := url.Parse(address)
	if err != nil {
		return nil, err
	}
	key, err := m.folder.Ensure(state.MemberKey, parts.NewKey("mk_"))
	return &controlapi.Client{Base: base, Key: key}, err
}

// join exchanges the ticket for a membership. The keys are on disk before the call, so repeating the command recovers
// from a lost answer or a crash.
func (m *machine) join(ctx context.Context) error {
	got, err := m.askToJoin(ctx)
	if statusOf(err) == http.StatusGone { // it was removed while it was off, and the ticket may be a new one
		removed := err
		m.uploadLastUsage(ctx, *m.member)
		m.member.ID = ""
		if err := errors.Join(m.folder.Save(m.record), m.forgetKeys()); err != nil {
			return err
		}
		if got, err = m.askToJoin(ctx); statusOf(err) == http.StatusUnauthorized {
			return removed
		}
	}
	switch status := statusOf(err); {
	case err == nil:
	case m.member.ID != "" && (status == 0 || status >= 500): // a member starts without the API
		return nil
	default:
		return fmt.Errorf("%s: %w", m.member.API, err)
	}
	if m.member.ID == "" && got.API != "" { // the operator has chosen the address
		m.member.PublicAPI = withSlash(got.API)
	}
	*m.member = m.updatedMember(ctx, *m.member, got)
	return m.folder.Save(m.record)
}

func (m *machine) askToJoin(ctx context.Context) (got apitypes.Membership, err error) {
	api, err := m.memberAPI(m.member.API)
	if err != nil {
		return got, err
	}
	_, public, err := plan.ClusterKey(m.folder)
	if err != nil {
		return got, err
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return api.Join(ctx, apitypes.JoinRequest{Ticket: m.options.Ticket, URL: m.current().relayURL(), Key: api.Key, PublicKey: public})
}

// statusOf returns the status with which the API has refused a call; 0 = it has not.
func statusOf(err error) int {
	problem, _ := errors.AsType[controlapi.Problem](err)
	return problem.Status
}

// memberSecrets returns the files that would give this machine access again if the API's store were restored from a backup.
func memberSecrets() []string {
	return []string{state.MemberKey, state.ClusterKey, state.ClusterToken, state.PeerCache, state.ScopeFile(plan.RelayPart)}
}

func (m *machine) forgetKeys() (err error) {
	for _, name := range memberSecrets() {
		if failed := os.Remove(m.folder.Path(name)); !errors.Is(failed, fs.ErrNotExist) {
			err = errors.Join(err, failed)
		}
	}
	return err
}

// keepCheckingIn returns when the API says that the member was removed. The agent reports an API that does not answer.
func (m *machine) keepCheckingIn(ctx context.Context) error {
	for said := ""; ; {
		p, notice := m.current(), ""
		switch err := m.checkInOnce(ctx, p); statusOf(err) {
		case http.StatusGone:
			return err
		case http.StatusUnauthorized:
			notice = p.member.API + " does not know this relay, as after a restore from an older backup. Let it join again with a new ticket."
		case http.StatusConflict, http.StatusUnprocessableEntity:
			notice = fmt.Sprintf("%s refuses this relay's new settings, so its address stays %s: %v", p.member.API, p.member.URL, err)
		}
		if notice != "" && notice != said {
			m.say("%s", notice)
		}
		if said = notice; timing.Sleep(ctx, checkInPeriod) != nil {
			return context.Cause(ctx)
		}
	}
}

// checkInOnce tells the API of a new address of this relay, and applies the answer. It returns the error of the call.
func (m *machine) checkInOnce(ctx context.Context, p *layout) error {
	api, err := m.memberAPI(p.member.API)
	if err != nil {
		return err
	}
	report := apitypes.CheckIn{Certificate: p.clientCertificate()}
	if p.relayURL() != p.member.URL && p.certificateFor(p.host()) != nil {
		report.URL = p.relayURL()
	}
	got, err := checkIn(ctx, api, report)
	if err != nil {
		return err
	}
	if err := m.followFleet(ctx, got); err != nil && ctx.Err() == nil {
		m.say("Cannot follow a change of address yet, and will keep trying: %v", err)
		return timing.Sleep(ctx, lastRestart)
	}
	return nil
}

// clientCertificate describes the certificate that the settings file gives the relay, for links to older relays.
func (p *layout) clientCertificate() string {
	cert, _ := p.Relay.Get("connect.tls.cert").(string)
	key, _ := p.Relay.Get("connect.tls.key").(string)
	pair, err := tls.LoadX509KeyPair(cert, key)
	if err != nil { // the relay reports it
		return ""
	}
	return fmt.Sprintf("%.60s, issued by %.60s, valid until %s", pair.Leaf.Subject, pair.Leaf.Issuer, pair.Leaf.NotAfter.Format(time.DateOnly))
}

func (m *machine) signToken(key *token.Key) error {
	signed, err := parts.ClusterToken(key, m.member.ID, time.Now().Add(-clockSkew), tokenLife)
	if err != nil {
		return err
	}
	return m.folder.Write(state.ClusterToken, signed)
}

// renewToken goes by the wall clock, like the token: timers miss a suspension, and a clock that is set after booting.
func (m *machine) renewToken(ctx context.Context, key *token.Key) error {
	signed := time.Now().Round(0)
	for now := range timing.Ticks(ctx, checkInPeriod) {
		if age := now.Sub(signed); age >= 0 && age < tokenPeriod {
			continue
		}
		if err := m.retry(ctx, "renew the cluster token", func() error { return m.signToken(key) }); err != nil {
			return err
		}
		signed = now.Round(0)
	}
	return context.Cause(ctx)
}
