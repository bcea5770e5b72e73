package peers

import (
	"errors"
	"math"
	"regexp"
	"strconv"
	"strings"

	"github.com/moqmesh/moqmesh/internal/text"
)

// The range of a capacity, in bit/s. A smaller number was meant in another unit.
const (
	minCapacity = 1e4
	maxCapacity = 1e15
)

// capacityForm does not match "B" or "Bps", which may mean bytes.
var capacityForm = regexp.MustCompile(`^([0-9]+(?:\.[0-9]+)?(?:[eE]\+?[0-9]+)?) *([kKmMgGtT]?)(?:(?:(?i:bits?)|b)(?:/s|ps)?)?$`)

var errCapacity = errors.New(`want bit/s from 10 kbit to 1000 Tbit, as a number or such as "100Mbit" or "1.5 Gbit/s"`)

// ParseCapacity returns the bit/s of a rate such as "2500000", "100M", "100Mbit", "100 Mbps" or "1.5 Gbit/s". The
// prefixes are decimal. The error does not contain s.
func ParseCapacity(s string) (uint64, error) {
	m := capacityForm.FindStringSubmatch(text.Trim(s))
	if m == nil {
		return 0, errCapacity
	}
	n, err := strconv.ParseFloat(m[1], 64)
	if m[2] != "" {
		n *= math.Pow(1000, float64(1+strings.Index("kmgt", strings.ToLower(m[2]))))
	}
	if err != nil || n < minCapacity || n > maxCapacity {
		return 0, errCapacity
	}
	return uint64(math.Round(n)), nil
}
