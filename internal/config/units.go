package config

import (
	"fmt"
	"math"
	"net"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/moqmesh/moqmesh/internal/text"
)

// HostPort is a host and port to bind or dial. The host may be a name, an address, or empty for all addresses. An empty
// value means none, and can override one of a lower precedence.
type HostPort string

func parseHostPort(s string) (HostPort, error) {
	if s = text.Trim(s); s == "" {
		return "", nil
	}
	_, port, err := net.SplitHostPort(s)
	if err != nil {
		return "", err
	}
	if _, err := strconv.ParseUint(port, 10, 16); err != nil {
		return "", err
	}
	return HostPort(s), nil
}

// Bytes is a number of bytes, written as an integer or with a unit: 8GiB, 512MB.
type Bytes int64

// String gives the largest unit that divides b.
func (b Bytes) String() string {
	for _, u := range byteUnits {
		if n := Bytes(u.size); b != 0 && u.size > 1 && b%n == 0 {
			return fmt.Sprintf("%d%s", b/n, u.name)
		}
	}
	return strconv.FormatInt(int64(b), 10)
}

// Amount is a number of bytes, or a share of something such as the memory.
// The zero value means not set.
type Amount struct {
	Bytes   Bytes
	Percent float64 // if above 0, it applies and Bytes is zero
}

// Of returns the number of bytes for a total.
func (a Amount) Of(total int64) int64 {
	if a.Percent > 0 {
		return int64(a.Percent / 100 * float64(total))
	}
	return int64(a.Bytes)
}

// String returns the form used in configurations.
func (a Amount) String() string {
	if a.Percent > 0 {
		return strconv.FormatFloat(a.Percent, 'f', -1, 64) + "%"
	}
	return a.Bytes.String()
}

// Rate is a number of bits per second, written with a unit: 25Mbps, 500kbps.
type Rate int64

// String gives the largest unit that divides r.
func (r Rate) String() string {
	for _, u := range rateUnits {
		if n := Rate(u.size); r != 0 && r%n == 0 {
			return fmt.Sprintf("%d%s", r/n, u.name)
		}
	}
	return "0"
}

type unit struct {
	name string
	size int64
}

// Largest first: String takes the first that divides.
var (
	byteUnits = []unit{
		{"TiB", 1 << 40}, {"TB", 1e12}, {"GiB", 1 << 30}, {"GB", 1e9},
		{"MiB", 1 << 20}, {"MB", 1e6}, {"KiB", 1 << 10}, {"kB", 1e3}, {"B", 1},
	}
	rateUnits = []unit{{"Gbps", 1e9}, {"Mbps", 1e6}, {"kbps", 1e3}, {"bps", 1}}
)

// Names of units in lower case. For sizes and durations they include all names known to the Rust relay, except M for
// months.
var (
	byteNames = names(map[int64]string{
		1: "b", 1e3: "k kb", 1e6: "m mb", 1e9: "g gb", 1e12: "t tb", 1e15: "p pb", 1e18: "e eb",
		1 << 10: "ki kib", 1 << 20: "mi mib", 1 << 30: "gi gib", 1 << 40: "ti tib", 1 << 50: "pi pib", 1 << 60: "ei eib",
	})
	rateNames = names(map[int64]string{
		1: "bps bit/s", 1e3: "kbps kbit/s", 1e6: "mbps mbit/s", 1e9: "gbps gbit/s",
	})
	durationNames = names(map[int64]string{
		1: "ns nsec nanos", 1e3: "us \u00b5s \u03bcs usec micros", 1e6: "ms msec millis",
		1e9: "s sec secs second seconds", 60e9: "m min mins minute minutes", 3600e9: "h hr hrs hour hours",
		86400e9: "d day days", 7 * 86400e9: "w wk wks week weeks",
		2630016e9: "month months", 31557600e9: "y yr yrs year years",
	})
)

func names(of map[int64]string) map[string]int64 {
	sizes := map[string]int64{}
	for size, all := range of {
		for _, name := range strings.Fields(all) {
			sizes[name] = size
		}
	}
	return sizes
}

// errForm means that a value is not in the accepted form, with a reason if that is not obvious. The caller describes
// the form.
type errForm struct{ why string }

func (e errForm) Error() string {
	if e.why == "" {
		return "not in the accepted form"
	}
	return e.why
}

func parseAmount(s string) (Amount, error) {
	if share, ok := strings.CutSuffix(text.Trim(s), "%"); ok {
		p, err := strconv.ParseFloat(text.Trim(share), 64)
		if err != nil || !(p > 0 && p <= 100) {
			return Amount{}, errForm{}
		}
		return Amount{Percent: p}, nil
	}
	n, err := ParseBytes(s)
	return Amount{Bytes: n}, err
}

// ParseBytes parses a size as people write it: 4096, 512MB, 8GiB, 64k.
func ParseBytes(s string) (Bytes, error) {
	s = text.Trim(s)
	if n, err := strconv.ParseInt(s, 10, 64); err == nil && n >= 0 {
		return Bytes(n), nil
	}
	n, rest, err := quantity(s, byteNames)
	if err == nil && rest != "" {
		err = errForm{}
	}
	return Bytes(n), err
}

// ParseRate reads a bitrate with its unit.
func ParseRate(s string) (Rate, error) {
	if s = text.Trim(s); s == "0" {
		return 0, nil
	}
	if strings.Contains(s, "B") {
		return 0, errForm{"B could be bits or bytes"}
	}
	n, rest, err := quantity(s, rateNames)
	if err == nil && rest != "" {
		err = errForm{}
	}
	return Rate(n), err
}

// ParseDuration parses a duration as people write it: 10s, 500ms, 1h30m, "1h 30m", 2 days, and everything that
// [time.ParseDuration] accepts. Any number except 0 needs a unit.
func ParseDuration(s string) (time.Duration, error) {
	if d, err := time.ParseDuration(text.Trim(s)); err == nil {
		return d, nil
	}
	return parseDuration(s)
}

// parseDuration is ParseDuration without negative values.
func parseDuration(s string) (time.Duration, error) {
	if s = text.Trim(s); s == "0" {
		return 0, nil
	}
	var sum int64
	for rest := s; ; {
		n, more, err := quantity(rest, durationNames)
		if err != nil {
			return 0, err
		}
		if sum > math.MaxInt64-n {
			return 0, errForm{}
		}
		sum += n
		if more == "" {
			return time.Duration(sum), nil
		}
		rest = more
	}
}

// quantity parses a number with its unit at the beginning of s.
func quantity(s string, units map[string]int64) (n int64, rest string, err error) {
	s = text.Trim(s)
	digits := len(s) - len(strings.TrimLeft(s, "0123456789."))
	number, s := s[:digits], text.Trim(s[digits:])
	end := strings.IndexFunc(s, func(r rune) bool { return unicode.IsSpace(r) || r == '.' || '0' <= r && r <= '9' })
	if end < 0 {
		end = len(s)
	}
	size, known := units[strings.ToLower(s[:end])]
	switch {
	case s[:end] == "M" && units["min"] > 0:
		return 0, "", errForm{"M could be minutes or months"}
	case !known:
		return 0, "", errForm{}
	}
	n, err = scale(number, size)
	return n, text.Trim(s[end:]), err
}

// scale is exact for whole numbers.
func scale(number string, size int64) (int64, error) {
	if n, err := strconv.ParseInt(number, 10, 64); err == nil {
		if n > math.MaxInt64/size {
			return 0, errForm{}
		}
		return n * size, nil
	}
	f, err := strconv.ParseFloat(number, 64)
	if err != nil || f*float64(size) >= math.MaxInt64 {
		return 0, errForm{}
	}
	return int64(math.Round(f * float64(size))), nil
}

// formatDuration omits zero parts: 5m instead of 5m0s.
func formatDuration(d time.Duration) string {
	if d == 0 {
		return "0s"
	}
	s := d.String()
	if strings.HasSuffix(s, "m0s") {
		s = strings.TrimSuffix(s, "0s")
	}
	if strings.HasSuffix(s, "h0m") {
		s = strings.TrimSuffix(s, "0m")
	}
	return s
}
