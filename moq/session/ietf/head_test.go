package ietf_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// joining returns a server that has subscribed to a speaker's track in the middle of a group and
// fetches the beginning.
func joining(t *testing.T, v moqt.Version) (c *speaker, sub *moq.Subscription, tail *subgroup, fetch moqt.Fetch) {
	t.Helper()
	server := newSide(t, 3)
	server.access.NoSubscribe = true
	c, _ = speak(t, v, server, moqt.Setup{})
	c.ask(func(id uint64) moqt.Message { return moqt.Publish{RequestID: id, Track: cameraTrack, Alias: 7} })
	sub = server.subscribe(t, moq.SubscribeOptions{MaxAge: moq.Unlimited})
	tail = c.open(moqt.SubgroupHeader{Alias: 7, Properties: true, EndOfGroup: true})
	tail.add(2, 'c')

	asked := c.heard["S bidi#1 >"] // the first one requests namespaces
	if asked == nil {
		t.Fatal("nothing is fetched")
	}
	kind, body, err := moqt.ReadMessage(&asked.said, v, nil)
	if err != nil {
		t.Fatal(err)
	}
	m, err := moqt.Decode(kind, body, c.d)
	fetch, ok := m.(moqt.Fetch)
	if !ok || fetch.Range.EndObject != moqt.Some[uint64](1) {
		t.Fatalf("asked for %+v (%v), want objects 0 and 1", m, err)
	}
	return c, sub, tail, fetch
}

// bring answers the fetch with the objects "a" and "b".
func (s *speaker) bring(fetch moqt.Fetch) {
	s.t.Helper()
	s.streams["S bidi#1 <"].Write(moqt.FetchOK{End: moqt.End{Object: moqt.Some[uint64](1)}}.Append(nil, s.d))
	b, objects := moqt.FetchHeader{RequestID: fetch.RequestID}.Append(nil, s.v), moqt.FetchObjects{Version: s.v}
	for i, payload := range []byte("ab") {
		b = append(objects.Append(b, moqt.FetchObject{Object: uint64(i), Size: 1}), payload)
	}
	s.uni(b)
}

// If a subscription starts in the middle of a group and the publisher sends only new objects, the
// beginning is fetched.
func TestHeadIsFetched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, sub, tail, fetch := joining(t, moqt.Draft18)
		c.bring(fetch)
		tail.stream.Close()
		time.Sleep(time.Second)
		if got, want := groups(t, sub), []string{"abc"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

// If another stream of the group fails meanwhile, the group ends without waiting for the fetch.
func TestHeadOfAFailedGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, sub, tail, fetch := joining(t, moqt.Draft18)
		other := c.open(moqt.SubgroupHeader{Alias: 7, SubgroupID: moqt.SubgroupExplicit, Subgroup: 1, Properties: true})
		other.stream.Reset(core.StreamCancelled)
		synctest.Wait()
		c.bring(fetch)
		tail.stream.Close()
		time.Sleep(time.Second)
		for _, got := range groups(t, sub) {
			if strings.Contains(got, context.DeadlineExceeded.Error()) {
				t.Errorf("a group does not end: %q", got)
			}
		}
	})
}

// A peer that answers a fetch twice keeps nothing running: the test fails if anything outlives the
// session.
func TestFetchIsAnsweredOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _, _, fetch := joining(t, moqt.Draft18)
		c.streams["S bidi#1 <"].Write(moqt.FetchOK{End: moqt.End{Object: moqt.Some[uint64](1)}}.Append(nil, c.d))
		var answers []core.SendStream
		for range 3 {
			s, err := c.conn.OpenUniStream()
			if err != nil {
				t.Fatal(err)
			}
			s.Write(moqt.FetchHeader{RequestID: fetch.RequestID}.Append(nil, c.v))
			answers = append(answers, s)
		}
		synctest.Wait()
		for _, s := range answers {
			s.Close()
		}
		synctest.Wait()
	})
}
