package relay

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testreplay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/lite07"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
	"github.com/moqmesh/moqmesh/token"
)

// archivedBehind starts two relays, and an archive with a recording at the first. It returns the second.
func archivedBehind(t *testing.T, r *testreplay.Recording, edits ...edit) (edge *node, k *token.Key) {
	k, keyFile := signer(t, "root")
	file := tokenFile(t, k)
	member, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	origin := start(t, withKey(keyFile), withClusterToken(file))
	edge = start(t, append(edits, func(c *conf.Relay) {
		c.Auth.Key, c.Cluster.Token, c.Cluster.Connect = keyFile, file, conf.Peers{{URL: origin.url("http", "/")}}
	})...)
	r.Publish(dial(t, origin.url("moqt", "/?jwt="+strings.TrimSpace(string(member)))).Origin)
	eventually(t, "the edge has the replay", func() bool { return edge.origin.Len() == 1 })
	return edge, k
}

// Only a pattern that names .rewind gives access to a replay, by whichever way it is asked for.
func TestRightToRewind(t *testing.T) {
	t.Parallel()
	edge, k := archivedBehind(t, &testreplay.Recording{Newest: 9, Ended: true}) // everything is public there
	sign := func(root string, names ...string) string {
		return signed(t, k, time.Now().Add(time.Hour), root, names...)
	}
	for _, tt := range []struct {
		name, query string
		may         bool
	}{
		{"public", "", false},
		{"everything", sign("", "**"), false},
		{"below", sign("cam", "**"), false},
		{"wildcards", sign("", "cam/*/*", "cam/.re*/*"), false},
		{"another's", sign("", "**", "other/.rewind/*"), false},
		{"named", sign("", "cam/.rewind/*"), true},
		{"all", sign("", "**/.rewind/*"), true},
		{"by its root", sign("cam/.rewind", "**"), true},
	} {
		for path, want := range map[string]string{"/announced/cam/.rewind": "run.hang", "/fetch/" + testreplay.Path + "/v": "(9.0)(9.1)"} {
			if status, body := get(t, edge.url("http", path+tt.query)); (body == want) != tt.may {
				t.Errorf("%s: %s = %d %q", tt.name, path, status, body)
			}
		}
		for _, root := range []string{"", "cam/", "cam/.rewind/"} {
			p, err := tryDial(t, edge.url("moqt", "/"+root+tt.query), speaking(lite.V07, lite.V06))
			if err == nil {
				err = fetchGroup(t, p, strings.TrimPrefix(testreplay.Path, root))
			}
			if (err == nil) != tt.may {
				t.Errorf("%s: a session at %q fetches with %v", tt.name, root, err)
			}
		}
	}
}

func fetchGroup(t *testing.T, p *party, path string) error {
	track, err := moq.NewBroadcast(p.Cache(), p.Source(path)).Hold(testreplay.Key)
	if err != nil {
		return err
	}
	defer track.Drop()
	f, err := track.Fetch(bounded(t), 3, 0, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	return new(testreplay.Recording).Check(bounded(t), &f.GroupReader)
}

// The right to publish everything does not include replays.
func TestRightToPublishAReplay(t *testing.T) {
	t.Parallel()
	k, keyFile := signer(t, "root")
	n := start(t, withKey(keyFile))
	for name, pattern := range map[string]string{"forged": "**", "own": "**/.rewind/*"} {
		p := dial(t, n.url("moqt", "/"+signed(t, k, time.Time{}, "", pattern, name)))
		p.publish(t, "cam/.rewind/"+name, "v")
		p.publish(t, name, "v") // announced after the replay
	}
	var got []string
	eventually(t, "both publishers are known", func() bool {
		got = n.origin.Paths("", moq.Reader{Hidden: true})
		return slices.Contains(got, "forged") && slices.Contains(got, "own")
	})
	if want := []string{"cam/.rewind/own", "forged", "own"}; !slices.Equal(got, want) {
		t.Errorf("announced: %q, want %q", got, want)
	}
}

// A replay is found in every version, by its prefix and by its name, although its path is hidden.
func TestReplaysAreFoundInEveryVersion(t *testing.T) {
	testtool.Slow(t)
	t.Parallel()
	edge, k := archivedBehind(t, &testreplay.Recording{Newest: 9})
	query := signed(t, k, time.Time{}, "", "**/.rewind/*")
	offers := map[string]func(*client.Config){}
	for _, v := range protocol.Finished.Lite {
		offers[v.String()] = speaking(v)
	}
	for _, v := range protocol.Finished.Moqt {
		offers[v.String()] = speakingDraft(v)
	}
	for name, offer := range offers {
		t.Run(name, func(t *testing.T) {
			expect(t, dial(t, edge.url("https", "/cam/.rewind"+query), offer).view(t, "run.hang", "v"), 9, "(9.0)", "(9.1)")
			named := dial(t, edge.url("https", "/"+query), offer, as(lite.RoleSubscriber), func(c *client.Config) { c.Expect = []string{testreplay.Path} })
			expect(t, named.view(t, testreplay.Path, "v"), 9, "(9.0)", "(9.1)")
		})
	}
	public, _ := archivedBehind(t, &testreplay.Recording{}, withPublic("**/.rewind/*"))
	p := dialWire(t, public, "moqt", lite.V06)
	if below, all := p.discovered(t, lite07.Prefix{Path: "cam/.rewind"}), p.discovered(t, lite07.Prefix{}); below != 1 || all != 0 {
		t.Errorf("%d replays are listed below their prefix, and %d at the root", below, all)
	}
}

// What a viewer reads of a replay, by subscription or by fetch, is in the record of its session.
func TestRewindingIsMetered(t *testing.T) {
	t.Parallel()
	const size, groups = 20_000, 5
	log := filepath.Join(t.TempDir(), "sessions.jsonl")
	r := &testreplay.Recording{Newest: groups, Every: time.Second, Size: size / testreplay.Frames, Ended: true}
	edge, k := archivedBehind(t, r, func(c *conf.Relay) { c.SessionLog.File = log })
	for _, fetching := range []bool{false, true} {
		p := dial(t, edge.url("moqt", "/"+signed(t, k, time.Time{}, "", "cam/.rewind/*")), as(lite.RoleSubscriber))
		b := moq.NewBroadcast(p.Cache(), p.Source(testreplay.Path))
		if fetching {
			p.Publish(testreplay.Path, b)
		}
		frames := 0
		for _, err := range client.Frames(bounded(t), b, testreplay.Key, moq.SubscribeOptions{MaxAge: time.Minute, Start: moq.Start{Kind: moq.StartAt, Group: 1}}) {
			if frames++; err != nil {
				t.Fatal(err)
			}
		}
		if frames != groups*testreplay.Frames {
			t.Fatalf("fetching %v: %d frames", fetching, frames)
		}
	}
	eventually(t, "both sessions are listed with their bytes", func() bool {
		open, _, err := sessionlog.ReadOpen(log)
		if err != nil {
			t.Fatal(err)
		}
		return len(slices.DeleteFunc(open, func(r sessionlog.Record) bool { return r.Kind == sessionlog.Link || r.SentBytes < size*groups })) == 2
	})
}
