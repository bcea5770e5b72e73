package bbr

import "time"

// reno is a short version of quic-go's controller, to share a path with.
type reno struct {
	window, threshold int
	credit            int
	largest, cut      int64
	srtt, minRTT      time.Duration
	round             int64
	samples           int
	fastest           time.Duration
	at                time.Duration
	budget            float64
}

func newReno() *reno {
	return &reno{window: 32 * packet, threshold: 1 << 40, cut: -1, largest: -1, budget: 10 * packet}
}

func (r *reno) rate() float64 {
	gain := 1.25
	if r.window < r.threshold {
		gain = 2
	}
	return gain * float64(r.window) / max(r.srtt, time.Millisecond).Seconds()
}

func (r *reno) tokens(now time.Duration) float64 {
	return min(max(10*packet, r.rate()*0.002), r.budget+r.rate()*(now-r.at).Seconds())
}

func (r *reno) Sent(now time.Duration, number int64, size int) {
	r.budget = max(0, r.tokens(now)-float64(size))
	r.at, r.largest = now, number
}

func (r *reno) Acked(_ time.Duration, number int64, size, inFlight int, rtt time.Duration) {
	if rtt > 0 {
		if r.srtt == 0 {
			r.srtt, r.minRTT = rtt, rtt
		}
		r.srtt += (rtt - r.srtt) / 8
		r.minRTT = min(r.minRTT, rtt)
		// hybrid slow start: eight samples of a round above the minimum end it
		if r.window < r.threshold {
			if number >= r.round {
				r.round, r.samples, r.fastest = r.largest+1, 0, rtt
			}
			r.fastest = min(r.fastest, rtt)
			if r.samples++; r.samples == 8 && r.fastest > r.minRTT+min(max(r.minRTT/8, 4*time.Millisecond), 16*time.Millisecond) {
				r.threshold = r.window
			}
		}
	}
	limited := inFlight+3*packet >= r.window || r.window < r.threshold && inFlight > r.window/2
	if number <= r.cut || !limited {
		return
	}
	if r.window < r.threshold {
		r.window += size
		return
	}
	if r.credit += size; r.credit >= r.window {
		r.credit -= r.window
		r.window += packet
	}
}

func (r *reno) Lost(number int64) {
	if number > r.cut {
		r.window = max(2*packet, r.window*7/10)
		r.threshold, r.cut, r.credit = r.window, r.largest, 0
	}
}

// Marked counts as the loss of a packet that was sent a round trip ago.
func (r *reno) Marked(int) { r.Lost(r.largest - int64(r.window/packet)) }

func (r *reno) CanSend(inFlight int) bool    { return inFlight < r.window }
func (r *reno) Paced(now time.Duration) bool { return r.tokens(now) >= packet }
func (r *reno) Window() int                  { return r.window }
func (r *reno) Next() time.Duration {
	return r.at + max(time.Millisecond, time.Duration((packet-r.budget)/r.rate()*1e9)+1)
}
