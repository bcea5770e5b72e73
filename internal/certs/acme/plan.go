package acme

import (
	"crypto/tls"
	"time"

	"github.com/moqmesh/moqmesh/internal/backoff"
)

// held is what is known about the certificate of one name. Its rules are told the time.
type held struct {
	name     string
	optional bool             // see [Config.Optional]
	cert     *tls.Certificate // nil = none yet
	kept     time.Time        // when its file was written

	renew  time.Time // when to replace it
	window time.Time // begin of the authority's suggestion for that; zero = none
	advise time.Time // when to ask the authority for its suggestion
	wait   time.Time // not to ask for a certificate before
	failed int       // attempts in a row, for the same reason
	no     bool      // the last one because the authority said no
	placed *placed   // nil = no order is open
	err    error     // why the last attempt has failed; nil = none has since the certificate was taken over
}

// Limits of Let's Encrypt, the tightest of the large authorities: 5 failed checks of a name in an hour, each attempt being
// up to two, and 5 certificates for the same names in a week.
const (
	firstRetry   = time.Second // while the authority cannot be reached
	lastRetry    = 10 * time.Minute
	firstRefused = 30 * time.Minute // after it has said no
	lastRefused  = 12 * time.Hour
	mostRefused  = 2 // in an hour, over restarts
	betweenTwo   = 48 * time.Hour
	betweenEarly = time.Hour          // two certificates, if the authority asks for it
	longestTold  = 7 * 24 * time.Hour // of a Retry-After
	betweenAsks  = 6 * time.Hour      // about renewals
)

// After a failed precheck, the next follows this much later.
const (
	betweenChecks         = 5 * time.Second
	betweenOptionalChecks = time.Hour
)

// shortLife is the lifetime below which Let's Encrypt advises to renew halfway through, and not after two thirds. That leaves a
// six-day certificate three days for failures.
const shortLife = 10 * 24 * time.Hour

// valid reports whether there is a certificate that has not expired.
func (h *held) valid(now time.Time) bool { return h.cert != nil && now.Before(h.cert.Leaf.NotAfter) }

// lapseMargin is how long before its end the certificate of an optional name is withdrawn. Programs that still served it
// afterwards would report an outage.
const lapseMargin = time.Hour

// lapsed reports whether the name is optional and has no certificate to serve.
func (h *held) lapsed(now time.Time) bool {
	if h.cert == nil {
		return h.optional
	}
	life := h.cert.Leaf.NotAfter.Sub(h.cert.Leaf.NotBefore)
	return h.optional && !h.valid(now.Add(min(lapseMargin, life/10)))
}

// postpone follows a failed precheck.
func (h *held) postpone(now time.Time) {
	h.wait = now.Add(betweenChecks)
	if h.optional {
		h.wait = now.Add(betweenOptionalChecks)
	}
}

// has takes over a certificate whose file was written at kept.
func (h *held) has(cert *tls.Certificate, kept time.Time) {
	life := cert.Leaf.NotAfter.Sub(cert.Leaf.NotBefore)
	h.cert, h.kept, h.failed, h.placed, h.err = cert, kept, 0, nil, nil
	h.renew = cert.Leaf.NotBefore.Add(life / 3 * 2)
	if life < shortLife {
		h.renew = cert.Leaf.NotBefore.Add(life / 2)
	}
	h.window, h.advise = time.Time{}, time.Time{}
	if next := kept.Add(min(life/4, betweenTwo)); next.After(h.wait) { // a clock that is off would ask for more and more
		h.wait = next
	}
}

// suggested takes over when the authority would like the certificate to be replaced: any time in a window, at chosen.
// The last tenth of its life is ours, or two fifths of a short life: warnings about its expiry begin with a third left.
func (h *held) suggested(begin, chosen, again time.Time) {
	if !begin.Equal(h.window) {
		end, life := h.cert.Leaf.NotAfter, h.cert.Leaf.NotAfter.Sub(h.cert.Leaf.NotBefore)
		h.window, h.renew = begin, chosen
		latest := end.Add(-life / 10)
		if life < shortLife {
			latest = end.Add(-life / 5 * 2)
		}
		if chosen.After(latest) {
			h.renew = latest
		}
		// Both times are the authority's, so a window this early is a request, as before a revocation, and no clock that is off.
		if h.failed == 0 && begin.Before(h.cert.Leaf.NotBefore.Add(life/4)) {
			if soonest := h.kept.Add(betweenEarly); soonest.Before(h.wait) {
				h.wait = soonest
			}
		}
	}
	h.advise = again
}

// replaces returns the certificate to name in an order, or nil. Authorities refuse orders that name one of another
// authority or account.
func (h *held) replaces() *tls.Certificate {
	if h.window.IsZero() || h.failed > 0 && h.no {
		return nil
	}
	return h.cert
}

// next returns when to ask for a certificate.
func (h *held) next() time.Time {
	if h.cert != nil && h.renew.After(h.wait) {
		return h.renew
	}
	return h.wait
}

// due reports whether to ask for a certificate now.
func (h *held) due(now time.Time) bool { return !now.Before(h.next()) }

// fail returns how long to wait after an attempt. refused means that the authority was there and said no.
func (h *held) fail(now time.Time, refused bool) time.Duration {
	if refused != h.no {
		h.failed, h.no = 0, refused
	}
	h.failed++
	wait := backoff.After(h.failed, firstRetry, lastRetry)
	if refused {
		wait = backoff.After(h.failed, firstRefused, lastRefused)
	}
	h.wait = now.Add(wait)
	return wait
}

// retryAfter follows fail when the authority has said how long to wait (RFC 8555, section 6.6), and returns the wait.
// After a refusal it is never shorter than ours.
func (h *held) retryAfter(now time.Time, told time.Duration) time.Duration {
	if until := now.Add(min(max(told, firstRetry), longestTold)); told > 0 && (!h.no || until.After(h.wait)) {
		h.wait = until
	}
	return h.wait.Sub(now)
}

// refusedBefore takes over when the authority said no in earlier runs, the latest last.
func (h *held) refusedBefore(times []time.Time) {
	if len(times) >= mostRefused {
		if free := times[len(times)-mostRefused].Add(time.Hour); free.After(h.wait) {
			h.wait = free
		}
	}
}
