package egress

import (
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/moq"
)

// isTranscodedMedia reports whether a track is a transcoder's rendition. Players read its catalog even while they play the source.
func isTranscodedMedia(b *moq.Broadcast, key moq.TrackKey) bool {
	return b.IsTranscoded() && !strings.HasPrefix(key.Name, "catalog")
}

// noteBegun counts a subscription in the sender's Delivered, and noteEnded counts it out.
func (v *Delivery) noteBegun() {
	if v.replay {
		return
	}
	v.sender.Delivered.Subscriptions.Add(1)
	if v.transcoded {
		v.sender.Delivered.Transcoded.Add(1)
	}
}

func (v *Delivery) noteEnded() {
	v.setBacklogged(false)
	if v.transcoded && !v.replay {
		v.sender.Delivered.Transcoded.Add(-1)
	}
}

// noteDropped counts groups that the peer was too slow for.
func (v *Delivery) noteDropped(groups uint64) {
	if !v.replay && groups > 0 {
		v.sender.Delivered.DroppedGroups.Add(groups)
	}
}

// noteBacklog follows a round of the subscription. If data waits, there will be another round when it has been sent.
func (v *Delivery) noteBacklog() {
	v.setBacklogged(!v.replay && !v.paused.Load() && (len(v.waiting) > 0 || slices.ContainsFunc(v.open, (*groupSender).taken)))
}

func (v *Delivery) setBacklogged(backlogged bool) {
	if backlogged == v.backlogged {
		return
	}
	v.backlogged = backlogged
	d := v.sender
	before := d.backlogged
	if backlogged {
		d.backlogged++
	} else {
		d.backlogged--
	}
	if before == 0 || d.backlogged == 0 {
		d.Delivered.Backlog.Add(1)
	}
}
