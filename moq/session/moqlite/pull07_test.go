package moqlite_test

import (
	"bytes"
	"compress/flate"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/lite07"
)

// pulled returns a relay's reader of a publisher on 07, and the stream for that one's answers.
func pulled(t *testing.T, info lite07.TrackInfo) (p *peer07, s *moq.Subscription, answers core.Stream) {
	relay := newSide(3)
	p = dial07(t, relay)
	p.announce(lite07.AnnounceOK{}, claimOf(camera, "i"))
	s = relay.subscribe(t, moq.SubscribeOptions{MaxAge: time.Minute, ReportGroups: true})
	info.MaxAge = time.Minute
	answers, _, _ = p.describe(info)
	return p, s, answers
}

func (p *peer07) sendGroup(start uint64, content []byte) *fakeStream {
	stream := say(p.t, p.fakeConn, append(lite.AppendGroupStream(nil, lite.V07, lite.GroupHeader{Sequence: start}), content...))
	synctest.Wait()
	return stream
}

func tell(t *testing.T, stream core.Stream, messages ...lite07.Message) {
	t.Helper()
	if _, err := stream.Write(encode(nil, messages...)); err != nil {
		t.Fatal(err)
	}
	synctest.Wait()
}

func oneFrame(payload string, span uint64) []byte {
	b := append(lite07.FrameHeader{Size: uint64(len(payload))}.Append(nil, lite07.Layout{}), payload...)
	return lite07.FrameHeader{End: true, Delta: span}.Append(b, lite07.Layout{})
}

// TestPublisherAccounts07: readers start after the groups that have expired, learn of those that are dropped, and the track
// ends when the last number is accounted for.
func TestPublisherAccounts07(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, s, answers := pulled(t, lite07.TrackInfo{Timescale: 1000})
		tell(t, answers, lite07.SubscribeStart{Start: lite.Some(0)}, lite07.Unsent{Cause: lite07.Old, End: 2000}, lite07.SubscribeEnd{Group: 6000})
		p.sendGroup(2000, oneFrame("a", 500))
		tell(t, answers, lite07.Unsent{Cause: lite07.Skipped, Start: 2500, End: 3000}, lite07.Unsent{Cause: lite07.Dropped, Start: 3000, End: 4000})
		p.sendGroup(5000, oneFrame("c", 1000))
		time.Sleep(2 * time.Second)
		got := groups(t, s)
		if _, _, complete, _ := s.End(); complete {
			t.Error("the track ends while a group is on its way")
		}
		p.sendGroup(4000, oneFrame("b", 1000))
		if got = append(got, groups(t, s)...); !slices.Equal(got, []string{"a", "c", "b"}) {
			t.Errorf("got %q", got)
		}
		first, _, _ := s.First()
		missed, _ := s.NextMissed()
		unused, _ := s.Track().UnusedAt(2001)
		if first != 2000 || missed.Sequence() != 3000 || s.HasMissed() || unused.Last != 2999 {
			t.Errorf("the first group is %d, %d is missed, and %v is unused", first, missed.Sequence(), unused)
		}
		if _, _, complete, err := s.End(); !complete || err != nil {
			t.Errorf("complete: %v, %v", complete, err)
		}
		if _, err := io.ReadAll(answers); err != nil {
			t.Errorf("the relay ends its half with %v", err)
		}
	})
}

// deflated encodes frames as a compressed track does. extra is added to the sizes that they declare.
func deflated(t *testing.T, extra int, payloads ...string) (b []byte) {
	var packed bytes.Buffer
	z, _ := flate.NewWriter(&packed, flate.BestCompression) // the level is valid
	for _, payload := range payloads {
		if packed.Reset(); payload != "" {
			if _, err := io.WriteString(z, payload); errors.Join(err, z.Flush()) != nil {
				t.Fatal(err)
			}
			packed.Truncate(packed.Len() - 4)
		}
		h := lite07.FrameHeader{Size: uint64(packed.Len()), Inflated: uint64(len(payload) + extra)}
		b = append(h.Append(b, lite07.Layout{Inflated: true}), packed.Bytes()...)
	}
	return b
}

func TestCompressedTrack07(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, s, _ := pulled(t, lite07.TrackInfo{Deflate: true})
		payloads := []string{`{"video":"a long name"}`, "", `{"video":"a long name too"}`, strings.Repeat("0123456789", 9000), "0123456789"}
		p.sendGroup(0, deflated(t, 0, payloads...))
		r, _ := s.Next()
		for i, want := range payloads {
			if f, _, err := r.ReadFrame(t.Context()); string(f.Payload) != want || err != nil {
				t.Errorf("frame %d is %.40q, %v", i, f.Payload, err)
			}
		}
		if _, more, err := r.ReadFrame(t.Context()); more || err != nil {
			t.Errorf("the group goes on: %v, %v", more, err)
		}
	})
}

// TestInvalidGroups07: each costs only its group.
func TestInvalidGroups07(t *testing.T) {
	far := lite07.FrameHeader{Delta: lite07.MaxTimestamp}.Append([]byte{1}, lite07.Layout{Delta: true})
	for name, tt := range map[string]struct {
		info    lite07.TrackInfo
		content []byte
		want    error
	}{
		"no frame":            {content: []byte{0, 1}, want: moq.ErrMalformed},
		"bytes after the end": {content: append(oneFrame("a", 1), 1), want: moq.ErrMalformed},
		"a cut frame":         {content: []byte{9, 'a'}, want: moq.ErrWrongSize},
		"a huge frame":        {content: lite07.FrameHeader{Size: 1 << 40}.Append(nil, lite07.Layout{}), want: moq.ErrFrameTooLarge},
		"a time beyond 2^61":  {lite07.TrackInfo{Timescale: 1}, far, moq.ErrTimestamp},
		"inflates to more":    {lite07.TrackInfo{Deflate: true}, deflated(t, -1, "abc"), moq.ErrWrongSize},
		"inflates to less":    {lite07.TrackInfo{Deflate: true}, deflated(t, 1, "abc"), moq.ErrWrongSize},
		"is no DEFLATE":       {lite07.TrackInfo{Deflate: true}, []byte{3, 5, 0xff, 0xff}, moq.ErrMalformed},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p, s, _ := pulled(t, tt.info)
				p.sendGroup(5, tt.content)
				s.Next()
				if missed, ok := s.NextMissed(); !ok || !errors.Is(missed.Err(), tt.want) || s.Track().Err() != nil {
					t.Errorf("the group is missed: %v; want %v. The track has %v", ok, tt.want, s.Track().Err())
				}
			})
		})
	}
}
