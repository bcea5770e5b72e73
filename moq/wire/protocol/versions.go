// Package protocol has the versions of moq-lite and MoQ Transport with their names and ALPNs.
package protocol

import (
	"fmt"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// Versions are versions of each protocol, best first. Peers that support both protocols prefer
// moq-lite.
type Versions struct {
	Lite []lite.Version
	Moqt []moqt.Version
}

// Accepted are the versions that a server offers by default.
var Accepted = Versions{Lite: append([]lite.Version{lite.V07}, Finished.Lite...), Moqt: Finished.Moqt}

// Finished are the versions that a client offers by default. They lack moq-lite-07, which has no routes between our relays, and
// timestamps only for tracks that are numbered by time.
var Finished = Versions{
	Lite: []lite.Version{lite.V06, lite.V05, lite.V04, lite.V03, lite.V02, lite.V01},
	Moqt: []moqt.Version{
		moqt.Draft22, moqt.Draft21, moqt.Draft20, moqt.Draft19, moqt.Draft18,
		moqt.Draft17, moqt.Draft16, moqt.Draft15, moqt.Draft14,
	},
}

// ParseVersions parses names such as "moq-lite-05" and "moq-transport-18". Without names it returns
// Finished.
func ParseVersions[S ~string](names []S) (v Versions, err error) {
	if len(names) == 0 {
		return Finished, nil
	}
	for _, name := range names {
		written := strings.ToLower(string(name))
		if draft, err := moqt.ParseVersion(written); err == nil {
			v.Moqt = append(v.Moqt, draft)
			continue
		}
		one, err := lite.ParseVersion(written)
		if err != nil {
			return v, fmt.Errorf("%q is no version of moq-lite or moq-transport", string(name))
		}
		v.Lite = append(v.Lite, one)
	}
	return v, nil
}

// ALPNs returns the ALPNs of the versions in order, each once: moq-lite 01 and 02 share one.
func (v Versions) ALPNs() (names []string) {
	for _, one := range v.Lite {
		if name := one.ALPN(); !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	for _, draft := range v.Moqt {
		names = append(names, draft.ALPN())
	}
	return names
}

// Legacy returns the versions of moq-lite that are negotiated in the SETUP.
func (v Versions) Legacy() []lite.Version {
	legacy := []lite.Version{}
	for _, one := range v.Lite {
		if one <= lite.V02 {
			legacy = append(legacy, one)
		}
	}
	return legacy
}

// VersionOf returns the version of moq-lite for an ALPN; zero if the SETUP decides.
func VersionOf(alpn string) (lite.Version, error) {
	if LeftToSetup(alpn) {
		return 0, nil
	}
	return lite.ParseVersion(alpn)
}

// LeftToSetup reports whether an ALPN leaves the version to the SETUP: it is empty or "moql".
func LeftToSetup(alpn string) bool { return alpn == "" || alpn == lite.V01.ALPN() }
