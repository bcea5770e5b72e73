package moq

import "slices"

// maxDatagrams is how many datagrams a track keeps for subscribers that have not read them yet.
// Older ones are lost.
const maxDatagrams = 64

// datagrams is a ring of a track's newest datagrams.
type datagrams struct {
	ring  []Datagram
	count uint64 // total number added
	first uint64 // that number when the ring was last empty
	from  *feed  // that has brought the newest

	origins []*CopyRules // the subscription that has brought each of ring
}

func (d *datagrams) add(g Datagram, from *feed) {
	if len(d.ring) < maxDatagrams {
		d.ring, d.origins = append(d.ring, g), append(d.origins, from.subscription)
	} else {
		i := (d.count - d.first) % maxDatagrams
		d.ring[i], d.origins[i] = g, from.subscription
	}
	d.count++
	d.from = from
}

// forget empties the ring. The numbers continue.
func (d *datagrams) forget() { *d = datagrams{count: d.count, first: d.count} }

// after returns the first available datagram after the first n, and its number.
func (d *datagrams) after(n uint64) (g Datagram, seen uint64, ok bool) {
	if oldest := d.count - uint64(len(d.ring)); n < oldest {
		n = oldest
	}
	if n >= d.count {
		return g, n, false
	}
	return d.ring[(n-d.first)%maxDatagrams], n + 1, true
}

// WriteDatagram publishes a datagram for current subscribers. Only the newest 64 are kept.
func (w *TrackWriter) WriteDatagram(d Datagram) {
	_ = w.writeDatagram(d) // the first copy stays
}

// writeDatagram returns an ErrMalformed for an object that differs from an earlier copy.
func (w *TrackWriter) writeDatagram(d Datagram) error {
	t := w.t
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.judgeDatagramLocked(w.feed, d) {
		return nil
	}
	if len(t.groups) == 0 { // datagrams are then all that shows a feed to work
		t.feeds.catchUp(w.feed)
		t.meter.bytes += uint64(len(d.Payload))
		w.feed.bytes += uint64(len(d.Payload))
	}
	if d.Object != nil {
		t.classifyLocked(w.feed, d.Object, false)
		t.request.begun(d.Sequence)
		t.reported.raise(position{group: d.Sequence})
		if err := t.checkDatagramLocked(w.feed.subscription, d); err != nil {
			return err
		}
		if slices.ContainsFunc(t.datagrams.ring, d.sameObject) {
			return nil
		}
	}
	if t.err == nil && w.feed.state != feedSecond { // it can be further behind than the ring reaches
		t.datagrams.add(d, w.feed)
		t.notifyLocked()
	}
	return nil
}

func (d Datagram) sameObject(o Datagram) bool {
	return d.Sequence == o.Sequence && o.Object != nil && d.Object.ID == o.Object.ID
}

// wholeGroup reports whether the datagram is all of its group, which is the only kind that readers of frames know.
func (d Datagram) wholeGroup() bool {
	return d.Object == nil || d.Object.ID == 0 && d.Object.EndsGroup
}

// WriteObjectDatagram is WriteDatagram for a datagram that may have an Object. One that is a part of its group is also stored there, so
// that it becomes a frame and can be fetched. If the group is full, it is only passed on.
func (w *TrackWriter) WriteObjectDatagram(d Datagram, clock Clock) error {
	if d.wholeGroup() || d.Object.ID == 0 && d.Object.Status == StatusEndOfTrack {
		return w.writeDatagram(d)
	}
	t := w.t
	defer t.cache.enforce()
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.judgeDatagramLocked(w.feed, d) {
		return ErrCancelled
	}
	g, err := w.objectGroupLocked(d.Sequence, clock)
	if err != nil {
		return err
	}
	t.classifyLocked(w.feed, d.Object, false)
	t.feeds.catchUp(w.feed) // no route repeats earlier datagrams
	if err := t.checkDatagramLocked(w.feed.subscription, d); err != nil {
		return err
	}
	if _, ok := g.set.find(d.Object.ID); ok {
		return ErrDuplicate
	}
	if err := g.set.addDatagram(d, w.feed.subscription); err != nil {
		if w.feed.state == feedSecond {
			return ErrDuplicate
		}
		g.set.refuse(err)
		t.cache.unmerged.Add(1)
	}
	t.meter.bytes += uint64(len(d.Payload))
	t.received.add(len(d.Payload), true)
	w.feed.bytes += uint64(len(d.Payload))
	t.datagrams.add(d, w.feed)
	t.changedLocked(g, g.set.datagrams, false)
	return nil
}

func (s *objectSet) addDatagram(d Datagram, from *CopyRules) error {
	size := uint64(len(d.Payload))
	if err := s.reserve(size, d.Object); err != nil {
		return err
	}
	if s.datagrams == nil {
		s.datagrams = s.hiddenSequence()
	}
	if err := s.add(s.datagrams, from, d.Timestamp, size, *d.Object); err != nil {
		return err
	}
	defer s.queue(s.datagrams)
	return s.datagrams.writeLocked(d.Payload)
}

// NextDatagram returns the next available datagram.
func (s *Subscription) NextDatagram() (d Datagram, ok bool) {
	s.mu.Lock()
	seen := s.datagramsSeen
	s.mu.Unlock()
	if seen >= s.t.published.Load().datagrams {
		return d, false
	}
	s.lock()
	defer s.unlock()
	for {
		seen = s.datagramsSeen
		if d, s.datagramsSeen, ok = s.t.datagrams.after(seen); !ok {
			return d, false
		}
		if !s.objects && !d.wholeGroup() {
			continue
		}
		s.datagramsMissed += s.datagramsSeen - seen - 1
		if !s.objects {
			d.Object = nil
		}
		if d.Object == nil || s.opts.includes(d.Sequence, d.Object.ID) {
			return d, true
		}
	}
}

// MissedDatagrams returns how many datagrams were overwritten before NextDatagram came to them, since the last call.
func (s *Subscription) MissedDatagrams() (n uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	n, s.datagramsMissed = s.datagramsMissed, 0
	return n
}

// includes reports whether an object lies between the start and the end.
func (o SubscribeOptions) includes(group, id uint64) bool {
	early := o.Start.Kind == StartAt && (group < o.Start.Group || group == o.Start.Group && id < o.Start.Frame)
	late := o.End.Set && (group > o.End.V || group == o.End.V && o.EndFrame.Set && id > o.EndFrame.V)
	return !early && !late
}
