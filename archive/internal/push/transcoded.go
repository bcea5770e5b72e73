package push

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/internal/transcoded"
	"github.com/moqmesh/moqmesh/moq"
)

const cureAudio = "publish AAC, or have moqmesh-transcode transcode this broadcast"

// announceTimeout is how long a broadcast that wants AAC waits for a transcoder to announce itself. Both hear of it at the same time.
const announceTimeout = 500 * time.Millisecond

// replaceAudio passes listings on, with a transcoder's AAC in place of other audio, and closes out after the last.
func (s *stream) replaceAudio(ctx context.Context, origin *moq.Origin, in <-chan listing, out chan<- listing) {
	var (
		published listing
		offer     feed.Offer
		offers    chan feed.Offer // nil until AAC is wanted, since following a transcoder has it prepare all renditions
		since     time.Time       // when that was
		timeout   <-chan time.Time
	)
	for {
		select {
		case l, ok := <-in:
			if ok {
				published = l
			} else {
				in = nil
			}
		case offer = <-offers:
		case <-timeout:
		case <-ctx.Done():
			return
		}
		if offers == nil && published.tracks[audio].wantsAAC() {
			offers, since = make(chan feed.Offer), time.Now()
			s.work.Go(func() error {
				feed.Offers(ctx, origin, s.Broadcast, func(o feed.Offer) { deliver(ctx, offers, o) })
				return nil
			})
			continue
		}
		next, wait := s.withAAC(published, offer, time.Since(since))
		if timeout = nil; wait > 0 {
			timeout = time.After(wait)
			continue
		}
		if in != nil && published.tracks[audio] != nil && next.tracks[audio] == nil {
			s.warnOfMissingAAC(published.tracks[audio])
		}
		if in != nil || offers != nil {
			deliver(ctx, out, next)
		}
		// The AAC need not end with the source, so it is read only while it is offered.
		if published.added = [2]bool{}; in == nil && !next.tracks[audio].isTranscoded() {
			close(out)
			return
		}
	}
}

// withAAC returns what to send, or how much longer to wait for a transcoder. A connection that has begun with AAC gets silence
// while there is none: Opus would take a new connection, which the platform may refuse.
func (s *stream) withAAC(l listing, offer feed.Offer, waited time.Duration) (_ listing, wait time.Duration) {
	if !l.tracks[audio].wantsAAC() {
		return l, 0
	}
	switch aac, opened := offeredAAC(l, offer), s.opened.Load(); {
	case aac != nil:
		l.tracks[audio] = aac
	case opened != nil && opened[audio].isTranscoded():
		l.tracks[audio] = nil
	case offer.Broadcast != nil:
		wait = feed.OfferTimeout - waited
	case opened == nil:
		wait = announceTimeout - waited
	}
	if l.tracks[audio].needsAAC() {
		l.tracks[audio] = nil
	}
	return l, wait
}

func (s *stream) warnOfMissingAAC(from *track) {
	if opened := s.opened.Load(); opened != nil && opened[audio].isTranscoded() {
		s.warn("restreaming silence until a transcoder makes AAC again", "cure", "check moqmesh-transcode, and run a second one as a standby")
		return
	}
	s.warn("restreaming without audio until a transcoder makes AAC of it", "track", from.Name, "reason", transcoded.CodecName(from.Codec)+" is not restreamed", "cure", cureAudio)
}

// offeredAAC returns the track that is made of a listing's audio; nil = none is.
func offeredAAC(l listing, offer feed.Offer) *track {
	for _, listed := range offer.Tracks {
		if from := listed.Transcoded; from.From == l.tracks[audio].Name && from.Run == l.publisher.run && !listed.Parsed.Video {
			t := &track{Track: listed, init: listed.Parsed, transcoder: offer.Source}
			var err error
			if t.codec, err = codecOf(t); err == nil {
				return t
			}
		}
	}
	return nil
}

// readTranscoded sends the samples of a transcoder's track to out. Its failures cost only the audio.
func (s *stream) readTranscoded(ctx context.Context, t *track, out chan<- sample) {
	var last sample
	for {
		err := s.subscribe(ctx, t.transcoder, t, moq.Start{NoEarlier: true}, func(one sample) {
			if one.group > last.group || one.DTS > last.DTS { // otherwise an earlier subscription has brought it
				last = one
				deliver(ctx, out, one)
			}
		})
		if err == nil || timing.Sleep(ctx, minRetry) != nil {
			return
		}
		s.warn("transcoded audio cannot be read; will retry", "track", t.Name, "err", err)
	}
}
