package control

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/sidepath"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/token"
)

// checkNamespace accepts paths that a token can grant.
func checkNamespace(path string) error {
	if _, err := token.Below(path); err != nil || path != token.Clean(path) {
		return problem(http.StatusBadRequest, "namespace is not a path such as demo/cam, without *")
	}
	for part := range strings.SplitSeq(path, "/") {
		if part == "." || part == ".." { // URLs resolve them (RFC 3986, 5.2.4)
			return problem(http.StatusBadRequest, "namespace has . or .. between its slashes")
		}
	}
	if replay.Within(path) {
		return problem(http.StatusBadRequest, "namespace has the segment .rewind, which is reserved for recordings")
	}
	if segment := sidepath.Reserved(path); segment != "" {
		return problem(http.StatusBadRequest, "namespace has the segment "+string(segment)+", which is reserved for transcoders")
	}
	if sidepath.Events.Within(path) {
		return problem(http.StatusBadRequest, "namespace has the segment "+string(sidepath.Events)+", which is reserved for timed events")
	}
	return checkName("namespace", path)
}

// checkServable refuses a name that relays cannot carry, or under which a stream would not be recorded or transcoded as asked.
func checkServable(namespace string, record, transcode bool) error {
	// Below the scope, a replay takes two more segments and transcoded renditions take one.
	most, purpose := wire.MaxSegments-1, "a stream"
	switch {
	case record:
		most, purpose = most-2, "a stream with record"
	case transcode:
		most, purpose = most-1, "a stream with transcode"
	}
	if n := strings.Count(namespace, "/") + 1; n > most {
		return problem(http.StatusBadRequest, fmt.Sprintf("namespace has %d segments, and %s can have %d", n, purpose, most))
	}
	if (record || transcode) && strings.Contains("/"+namespace, "/.") {
		return problem(http.StatusBadRequest, "namespace has a segment that begins with a dot, which relays hide, so it cannot be that of "+purpose)
	}
	return nil
}

// recordable reports whether archives can record a stream. Earlier releases accepted names under which they cannot.
func recordable(namespace string) bool { return checkServable(namespace, true, false) == nil }
