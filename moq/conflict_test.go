package moq

import (
	"errors"
	"testing"
	"testing/synctest"
)

var directCopies = CopyRules{Immutable: func([]byte) []byte { return nil }}

// writeCopy writes object 0 of group 0 and leaves its stream open.
func writeCopy(feed *TrackWriter, o Object, payload string, fetched bool) (differed bool, err error) {
	if o.Datagram {
		return false, feed.WriteObjectDatagram(Datagram{Payload: []byte(payload), Object: &o}, bubbleClock{})
	}
	w, err := feed.Subgroup(0, Subgroup{Priority: o.Priority}, bubbleClock{})
	if err != nil {
		return false, err
	}
	if fetched {
		w.Fetched()
	}
	if err = w.BeginObject(0, uint64(len(payload)), o); err == nil {
		_, err = w.Write([]byte(payload))
	}
	if err != nil {
		w.Abort(err)
	}
	return w.Differed(), err
}

// The difference is reported, and the cache keeps the first payload.
func TestCopiesOfDifferentSubscriptionsDoNotConflict(t *testing.T) {
	for name, tt := range map[string]struct {
		first, second Object
		payload       string
	}{
		"payload":               {payload: "b"},
		"size":                  {payload: "ab"},
		"priority":              {second: Object{Priority: 9}, payload: "a"},
		"datagram, then stream": {first: Object{Datagram: true}, payload: "b"},
		"stream, then datagram": {second: Object{Datagram: true}, payload: "a"},
		"datagrams":             {first: Object{Datagram: true}, second: Object{Datagram: true}, payload: "b"},
	} {
		for _, source := range []string{"another route", "a new subscription", "a fetch"} {
			if source == "a fetch" && tt.first.Datagram {
				continue
			}
			t.Run(name+" from "+source, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					_, feeds, _, _ := twoFeeds(t)
					w := feeds[0]
					w.Subscribed(directCopies)
					if _, err := writeCopy(w, tt.first, "a", source == "a fetch"); err != nil {
						t.Fatal(err)
					}
					if source == "another route" {
						w = feeds[1]
					}
					if source != "a fetch" {
						w.Subscribed(directCopies)
					}
					differed, err := writeCopy(w, tt.second, tt.payload, false)
					if errors.Is(err, ErrConflict) || !differed && !errors.Is(err, ErrMalformed) {
						t.Errorf("the second copy gets %v, and differed is %t", err, differed)
					}
					w.t.mu.Lock()
					defer w.t.mu.Unlock()
					if ref, ok := w.t.findLocked(0).set.find(0); !ok || !ref.equals([]byte("a")) {
						t.Error("the cache has lost the first copy")
					}
				})
			})
		}
	}
}

// Some publishers count from 0 for each subscription.
func TestIdleTrackForgetsItsDatagrams(t *testing.T) {
	w, err := NewBroadcast(NewCache(0), nil).Create("v", DefaultTrackInfo)
	if err != nil {
		t.Fatal(err)
	}
	for _, payload := range []string{"a", "b"} {
		w.t.mu.Lock()
		sub := w.t.subscribeLocked(SubscribeOptions{Objects: true}, nil)
		w.t.mu.Unlock()
		w.Subscribed(directCopies)
		_, err := writeCopy(w, Object{Datagram: true, EndsGroup: true}, payload, false)
		if d, _ := sub.NextDatagram(); err != nil || string(d.Payload) != payload {
			t.Errorf("the reader gets %q (%v), want %q", d.Payload, err, payload)
		}
		sub.Close()
		w.Idle()
	}
}
