package control

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/params"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/control/internal/tracker"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/token"
)

// ticketLife is how long a ticket for joining is valid.
const ticketLife = time.Hour

// joinAPI has the handlers with which relays join and leave the fleet.
type joinAPI struct {
	store     store.Members
	docs      *agentdocs.Cache
	tracker   *tracker.Tracker
	enforcers *agentdocs.Enforcers
	publicURL string
	log       *slog.Logger
}

type inviteRequest struct{ Body apitypes.InviteRequest }

type invitation struct{ Body apitypes.Invitation }

func (s joinAPI) invite(ctx context.Context, in *inviteRequest) (*invitation, error) {
	if s.tracker.File() == nil {
		return nil, errNoFleet
	}
	if err := fleet.CheckID(in.Body.Region); err != nil {
		return nil, problem(http.StatusUnprocessableEntity, "region: "+err.Error())
	}
	if in.Body.Prices != (apitypes.Prices{}) {
		if err := s.checkPriceable(in.Body.Region); err != nil {
			return nil, err
		}
	}
	if err := s.checkTransit(ctx, in.Body); err != nil {
		return nil, err
	}
	v := apitypes.Invitation{
		Ticket: access.NewTicket(), Region: in.Body.Region, Expires: now().Add(ticketLife), API: s.publicURL,
		OlderRelays: s.enforcers.State(time.Now()).OldRelays,
	}
	if err := promise(ctx, &invitation{v}); err != nil {
		return nil, err
	}
	if err := s.store.InviteWith(ctx, now(), access.Hash(v.Ticket), in.Body, v.Expires); err != nil {
		return nil, err
	}
	s.docs.RefreshNow(ctx)
	return &invitation{v}, nil
}

// checkTransit refuses an invitation that would give a transit region a second relay.
func (s joinAPI) checkTransit(ctx context.Context, r apitypes.InviteRequest) error {
	if err := s.docs.Refresh(ctx); err != nil { // a member may have joined at another instance
		return err
	}
	switch f := s.tracker.Fleet(); {
	case f.IsTransit(r.Region):
		return problem(http.StatusConflict, r.Region+" is a transit region, which has only one relay: name another region")
	case r.Transit && f.HasRegion(r.Region):
		return problem(http.StatusConflict, "a relay for transit needs a region of its own, and "+r.Region+" has relays already")
	}
	return nil
}

type joinRequest struct{ Body apitypes.JoinRequest }

type membership struct{ Body apitypes.Membership }

func memberOf(m store.Member) apitypes.Member {
	return apitypes.Member{ID: m.ID, Region: m.Region, URL: m.URL, Joined: m.Joined, Transit: m.Transit}
}

func (s joinAPI) membershipOf(m store.Member) *membership {
	v := apitypes.Membership{Member: memberOf(m), NodeToken: apitypes.NodeToken(m.SecretHash, m.URL), API: s.publicURL}
	if file := s.tracker.File(); file != nil {
		v.Instances = file.Get().APIs
	}
	return &membership{v}
}

func (s joinAPI) join(ctx context.Context, in *joinRequest) (*membership, error) {
	if s.tracker.File() == nil {
		return nil, errNoFleet
	}
	address, err := fleet.CheckURL(in.Body.URL)
	if err != nil {
		return nil, problem(http.StatusUnprocessableEntity, err.Error())
	}
	key, err := token.ParseKey([]byte(in.Body.PublicKey))
	if err == nil {
		key, err = key.Public()
	}
	if err != nil || !strings.HasPrefix(key.ID(), token.MemberKeyPrefix) || !strings.HasPrefix(in.Body.Key, memberKeyPrefix) {
		return nil, problem(http.StatusUnprocessableEntity, fmt.Sprintf("want a key that begins with %s, and a public_key whose kid begins with %s", memberKeyPrefix, token.MemberKeyPrefix))
	}
	m := store.Member{URL: address, SecretHash: access.Hash(in.Body.Key), PublicKey: string(key.JSON()), Joined: now()}
	var conflict error
	m, err = s.store.Join(ctx, access.Hash(in.Body.Ticket), m, func(region string, others []store.Member) (id string, _ error) {
		if id, conflict = s.tracker.File().Get().With(agentdocs.Joined(others)).NewID(region, address); hasKeyID(others, key.ID()) {
			conflict = errors.New("another member has a key with this kid")
		}
		return id, conflict
	})
	switch {
	case conflict != nil:
		return nil, problem(http.StatusConflict, conflict.Error()).as(codeExists)
	case errors.Is(err, store.ErrTicket):
		return nil, problem(http.StatusUnauthorized, store.ErrTicket.Error())
	case err != nil:
		return nil, err
	case m.Removed:
		return nil, errRemoved
	}
	s.log.Info("relay joined", "node", m.ID, "region", m.Region, "peer", callerOf(ctx).address.String())
	s.docs.RefreshNow(ctx)
	return s.membershipOf(m), nil
}

func hasKeyID(members []store.Member, kid string) bool {
	return slices.ContainsFunc(members, func(m store.Member) bool {
		key, err := token.ParseKey([]byte(m.PublicKey))
		return err == nil && key.ID() == kid
	})
}

type checkInRequest struct{ Body apitypes.CheckIn }

func (s joinAPI) checkIn(ctx context.Context, in *checkInRequest) (*membership, error) {
	m := callerOf(ctx).member
	if certificate := in.Body.Certificate; certificate != "" && certificate != m.Certificate { // one that is no longer presented is still valid
		if err := checkName("certificate", certificate); err != nil {
			return nil, err
		}
		if err := s.store.SetCertificate(ctx, now(), m.SecretHash, certificate); err != nil {
			return nil, err
		}
	}
	if report := in.Body.Front; report != nil {
		if err := s.noteFront(m, *report); err != nil {
			return nil, err
		}
	}
	out := s.membershipOf(*m)
	if in.Body.URL != "" {
		moved, err := s.move(ctx, *m, in.Body.URL)
		if err != nil {
			return nil, err
		}
		out = s.membershipOf(moved)
	}
	out.Body.Pending = len(s.enforcers.Behind(time.Now(), uint64(m.Joined.UnixMilli()))) > 0 // revisions follow the clock
	return out, nil
}

// move gives a member another address. It keeps its id, its region and its keys.
func (s joinAPI) move(ctx context.Context, m store.Member, to string) (store.Member, error) {
	address, err := fleet.CheckURL(to)
	switch {
	case err != nil:
		return m, problem(http.StatusUnprocessableEntity, err.Error())
	case address == m.URL:
		return m, nil
	case s.tracker.File() == nil:
		return m, errNoFleet
	}
	var conflict error
	err = s.store.SetURL(ctx, now(), m.SecretHash, address, func(all []store.Member) error {
		conflict = s.tracker.File().Get().With(agentdocs.Joined(all)).CheckVacant(m.ID, address)
		return conflict
	})
	if conflict != nil {
		return m, problem(http.StatusConflict, conflict.Error()).as(codeExists)
	} else if err != nil {
		return m, err
	}
	s.log.Info("relay changed its address", "node", m.ID, "addr", address, "peer", callerOf(ctx).address.String())
	s.docs.RefreshNow(ctx)
	m.URL = address
	return m, nil
}

// current returns the members that were not removed, as the store has them now.
func (s joinAPI) current(ctx context.Context) ([]store.Member, error) {
	if err := s.docs.Refresh(ctx); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(slices.Clone(s.docs.Snapshot().Members), func(m store.Member) bool { return m.Removed }), nil
}

type memberList struct{ Body apitypes.MemberList }

func (s joinAPI) list(ctx context.Context, in *params.Paging) (*memberList, error) {
	all, err := s.current(ctx)
	all, next := params.Page(*in, all, func(m store.Member) string { return params.ByAge(m.Joined, m.ID) })
	out := apitypes.MemberList{Members: make([]apitypes.Member, len(all)), Next: next}
	for i, m := range all {
		out.Members[i] = memberOf(m)
		out.Members[i].Prices = m.Prices
	}
	return &memberList{out}, err
}

type memberPath struct {
	ID string `path:"id" maxLength:"300"`
}

type removal struct{ Body apitypes.Removal }

func (s joinAPI) remove(ctx context.Context, in *memberPath) (*removal, error) {
	all, err := s.current(ctx)
	if err != nil {
		return nil, err
	}
	if s.tracker.File() == nil {
		return nil, errNoFleet
	}
	file := s.tracker.File().Get()
	out := apitypes.Removal{ID: in.ID, InFile: file.RegionOf(in.ID) != ""}
	i := slices.IndexFunc(all, func(m store.Member) bool { return m.ID == in.ID })
	switch {
	case i < 0 && len(file.Regions) == 1 && file.Regions[0].Origin.ID == in.ID:
		return nil, problem(http.StatusConflict, "every broadcast enters the fleet at "+in.ID+", so it cannot be removed")
	case i < 0 && out.InFile:
		return nil, problem(http.StatusConflict, in.ID+" is in the fleet file and did not join with a ticket, so its access cannot be ended here. "+
			"Take it out of the file and disable its services. Its client certificate or cluster token, and the meter key, stay valid until you replace them")
	case i < 0:
		return nil, problem(http.StatusNotFound, "the fleet has no such relay")
	}
	out.WasSilent = slices.Contains(s.tracker.Silent(), in.ID)
	if err := s.store.Remove(ctx, now(), in.ID); err != nil {
		return nil, err
	}
	s.docs.RefreshNow(ctx)
	out.Certificate, out.OlderRelays, out.SilentRelays = all[i].Certificate, s.enforcers.State(time.Now()).OldRelays, s.tracker.Silent()
	return &removal{out}, nil
}
