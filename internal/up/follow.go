package up

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"net/url"
	"reflect"
	"strings"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// updatedMember returns a member with what the API has answered. It follows the API to a new public URL once that works from
// here. A member that has joined through another address stays there until the public URL changes.
func (m *machine) updatedMember(ctx context.Context, member state.Member, got apitypes.Membership) state.Member {
	member.ID, member.Region, member.URL, member.NodeToken = got.ID, got.Region, got.URL, got.NodeToken
	member.Instances = got.Instances
	public := withSlash(got.API)
	switch {
	case got.API == "" || public == member.PublicAPI:
	case public == member.API:
		member.PublicAPI = public
	case strings.HasPrefix(public, "https://") && m.checksInAt(ctx, public):
		member.API, member.PublicAPI = public, public
	}
	return member
}

func withSlash(address string) string { return strings.TrimRight(address, "/") + "/" }

func (m *machine) checksInAt(ctx context.Context, address string) bool {
	api, err := m.memberAPI(address)
	if err == nil {
		_, err = checkIn(ctx, api, apitypes.CheckIn{})
	}
	return err == nil
}

func checkIn(ctx context.Context, api *controlapi.Client, report apitypes.CheckIn) (apitypes.Membership, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return api.CheckIn(ctx, report)
}

// followFleet saves and applies what the answer to a check-in has changed.
func (m *machine) followFleet(ctx context.Context, got apitypes.Membership) error {
	known := *m.current().member
	member := m.updatedMember(ctx, known, got)
	if reflect.DeepEqual(member, known) {
		return nil
	}
	changes, err := m.changeLayout(ctx, func(p *layout) error {
		p.member, m.record.Member = &member, &member
		return m.folder.Save(m.record)
	})
	if err == nil && (member.API != known.API || member.URL != known.URL) {
		m.say("This relay is now %s in the fleet at %s. %v", member.URL, member.API, changes)
	}
	return err
}

// joinElsewhere handles a command that names another API than the one which this relay has joined. That may be the same fleet
// under another name, which then knows the node token. Any other fleet gets new keys, and a refusal changes nothing.
func (m *machine) joinElsewhere(ctx context.Context) error {
	known := *m.member
	switch err := askForPeers(ctx, m.options.API, known); {
	case err == nil:
		m.member.API, m.member.PublicAPI = m.options.API, ""
		return m.join(ctx)
	case statusOf(err) != http.StatusUnauthorized: // a container repeats its first command, whose name may have been given up
		m.say("No control API answers at %s, so this relay stays in the fleet at %s: %v", m.options.API, known.API, err)
		return nil
	}
	restoreKeys, err := m.setKeysAside()
	if err != nil {
		return err
	}
	*m.member = state.Member{API: m.options.API}
	if err = m.folder.Save(m.record); err == nil {
		err = m.join(ctx)
	}
	if err == nil {
		m.say("This relay has left the fleet at %s. If that still lists it, run 'moqmesh fleet remove %s' there.", known.API, known.ID)
	} else if status := statusOf(err); status > 0 && status < http.StatusInternalServerError {
		*m.member = known
		return errors.Join(err, restoreKeys(), m.folder.Save(m.record))
	}
	return err
}

// askForPeers fails unless an API knows a member. The node token allows nothing else, so any API may see it.
func askForPeers(ctx context.Context, address string, member state.Member) error {
	base, err := url.Parse(address)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	api := controlapi.Client{Base: base, Key: member.NodeToken}
	_, err = api.Ask(ctx, http.MethodGet, "/v1/cluster/connect?node="+url.QueryEscape(member.URL), "", new(any))
	return err
}

// setKeysAside is forgetKeys with a way back.
func (m *machine) setKeysAside() (restore func() error, err error) {
	contents := make(map[string]string)
	for _, name := range memberSecrets() {
		if content, err := m.folder.Read(name); err == nil {
			contents[name] = content
		} else if !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	return func() (err error) {
		for name, content := range contents {
			err = errors.Join(err, m.folder.Write(name, content))
		}
		return err
	}, m.forgetKeys()
}
