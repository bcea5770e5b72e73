package source

import (
	"math"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// Lifetime returns how long a response with this header may be used without another request. ok is false if the header
// does not say so in a valid way.
func Lifetime(h http.Header, now time.Time) (life time.Duration, ok bool) {
	life, odd := lifetime(h, now, 0, math.MaxInt64)
	return life, odd == ""
}

// lifetime evaluates Cache-Control, Expires and Age (RFC 9111, section 4.2). A lifetime that is absent, invalid or
// shorter than floor is 0, which means a request at every check. None is longer than ceiling. odd says why the header
// is not followed exactly; "" = it is.
func lifetime(h http.Header, now time.Time, floor, ceiling time.Duration) (life time.Duration, odd string) {
	cc := directives(h)
	for _, never := range []string{"no-store", "no-cache"} {
		if _, ok := cc[never]; ok {
			return 0, ""
		}
	}
	life, odd = stated(cc, h, now)
	switch {
	case odd != "":
		return 0, odd
	case life > ceiling:
		return ceiling, "longer than the ceiling"
	case life < floor:
		return 0, "shorter than the time between two checks"
	}
	return max(life-age(h), 0), ""
}

// stated returns the lifetime in the header, or why there is none.
func stated(cc map[string]string, h http.Header, now time.Time) (life time.Duration, odd string) {
	if v, ok := cc["max-age"]; ok {
		return seconds(v)
	}
	v := h.Get("Expires")
	if v == "" {
		return 0, "absent"
	}
	at, err := http.ParseTime(v)
	if err != nil {
		return 0, "unreadable"
	}
	if date, err := http.ParseTime(h.Get("Date")); err == nil {
		now = date // compare the server's clock with itself
	}
	return at.Sub(now), ""
}

// seconds parses delta-seconds (RFC 9111, section 1.2.2), which are capped on overflow.
func seconds(v string) (d time.Duration, odd string) {
	const longest = 1 << 31
	if v == "" || strings.Trim(v, "0123456789") != "" {
		return 0, "unreadable"
	}
	n, err := strconv.ParseUint(v, 10, 64)
	if err != nil || n > longest {
		n = longest
	}
	return time.Duration(n) * time.Second, ""
}

// age returns how long the response has been in caches.
func age(h http.Header) time.Duration {
	d, _ := seconds(strings.TrimSpace(h.Get("Age")))
	return d
}

// directives parses all Cache-Control lines. Names are in lower case, quotes are removed, and the first of several
// equal names counts.
func directives(h http.Header) map[string]string {
	cc := map[string]string{}
	for part := range strings.SplitSeq(strings.Join(h.Values("Cache-Control"), ","), ",") {
		name, value, _ := strings.Cut(part, "=")
		name = strings.ToLower(strings.TrimSpace(name))
		if _, ok := cc[name]; !ok && name != "" {
			cc[name] = strings.Trim(strings.TrimSpace(value), `"`)
		}
	}
	return cc
}
