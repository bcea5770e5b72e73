package testfleet

import (
	"fmt"
	"os/exec"
	"slices"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// ClientCommand prepares "moqmesh publish" or "moqmesh subscribe" with a token.
func (f *Fleet) ClientCommand(token string, args ...string) *exec.Cmd {
	cmd := f.Command("moqmesh", args...)
	cmd.Env = append(cmd.Env, "MOQ_JWT="+token)
	return cmd
}

// OpenStream makes an account with a stream that everybody may watch.
func (f *Fleet) OpenStream(t *testing.T) (id string) {
	t.Helper()
	id = f.OpenAccount(t, `{"namespace":"demo","public":true}`)
	for _, r := range f.Relays {
		r.AwaitAccount(t)
	}
	return id
}

// PublishAt publishes where the API says, which has to become the given relay.
func (f *Fleet) PublishAt(t *testing.T, stream string, r *Relay) {
	t.Helper()
	var to struct{ URL, Broadcast, Token string }
	testproc.Eventually(t, "publishers sent to "+r.ID(), func() error {
		if err := f.Ask("POST", "/v1/tokens/publisher", f.Account, map[string]any{"stream": stream}, &to); err != nil {
			return err
		}
		if want := r.AccountURL(); to.URL != want {
			return fmt.Errorf("they are sent to %s, want %s", to.URL, want)
		}
		return nil
	})
	cmd := f.ClientCommand(to.Token, "publish", to.URL, "--name", to.Broadcast, "--synthetic", "--rate", "20")
	testproc.Start(t, "publisher", cmd)
}

// WatchAt waits until the API offers these edges and no others, and watches at each.
func (f *Fleet) WatchAt(t *testing.T, stream string, nodes ...string) {
	t.Helper()
	var seat struct {
		Broadcast, Token string
		Relays           []SeatRelay
	}
	testproc.Eventually(t, fmt.Sprintf("viewers sent to %v", nodes), func() error {
		if err := f.Ask("POST", "/v1/play/"+stream+"/admit", "", nil, &seat); err != nil {
			return err
		}
		var offered []string
		for _, r := range seat.Relays {
			offered = append(offered, r.ID)
		}
		if !slices.Equal(offered, nodes) {
			return fmt.Errorf("they are sent to %v", offered)
		}
		return nil
	})
	for _, r := range seat.Relays {
		cmd := f.ClientCommand(seat.Token, "subscribe", r.URL, "--name", seat.Broadcast, "--json", "--count", "20")
		testproc.Start(t, "viewer-"+r.ID, cmd).Succeed(t)
	}
}
