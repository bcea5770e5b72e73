package heartbeat

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// Limits of a heartbeat and a reply.
const (
	MaxBody  = 1 << 20 // length of a heartbeat
	MaxReply = 8 << 20 // length of a reply
	MaxNode  = 63      // length of a node id
	MaxName  = 128     // length of other names and versions
	MaxURL   = 2048    // length of a relay's URL
	MaxText  = 500     // length of texts for people
	MaxID    = 128     // length of a token id
	MaxScope = 128     // length of a scope
	MaxIDs   = 10_000  // token ids in one list
	// MaxHost is the maximum length of a host name, MaxCertNames of a list of these.
	MaxHost      = 253
	MaxCertNames = 100
	MaxScopes    = 10_000 // scopes with publishers
	MaxLinks     = 256    // links with other relays
	MaxMbps      = 1e9    // rate of a relay in Mbit/s
)

// ErrTooLarge is returned for a body over its limit.
var ErrTooLarge = errors.New("body too large")

// required contains the mandatory fields of a heartbeat.
type required struct {
	Beat
	Node    *string `json:"node"`
	Seq     *uint64 `json:"seq"`
	RelayOK *bool   `json:"relay_ok"`
}

// Decode reads a heartbeat. Unknown fields are ignored, missing mandatory fields are errors that name the field, and a
// body over MaxBody is ErrTooLarge. Errors of r are wrapped. CPU, Mem and Busy over 1 are read as 1, because measured
// shares are never exact, SendMbps is limited to MaxMbps, and round trips to a minute.
func Decode(r io.Reader) (Beat, error) {
	body, err := read(r, MaxBody)
	if err != nil {
		return Beat{}, err
	}
	var got required
	if err := unmarshal(body, &got); err != nil {
		return Beat{}, err
	}
	switch {
	case got.Node == nil:
		return Beat{}, missing("node")
	case got.Seq == nil:
		return Beat{}, missing("seq")
	case got.RelayOK == nil:
		return Beat{}, missing("relay_ok")
	}
	b := got.Beat
	b.Node, b.Seq, b.RelayOK = *got.Node, *got.Seq, *got.RelayOK
	if err := b.check(); err != nil {
		return Beat{}, err
	}
	b.clamp()
	return b, nil
}

// DecodeReply reads a reply. Unknown fields are ignored; a body over MaxReply is ErrTooLarge. A Probe over its limit is
// shortened, so that the rest of the reply is still carried out; the API repeats what it still wants.
func DecodeReply(r io.Reader) (Reply, error) {
	body, err := read(r, MaxReply)
	if err != nil {
		return Reply{}, err
	}
	var reply Reply
	if err := json.Unmarshal(body, &reply); err != nil {
		return Reply{}, plain(err)
	}
	reply.Probe = reply.Probe[:min(len(reply.Probe), apitypes.MaxProbes)]
	return reply, nil
}

func read(r io.Reader, limit int64) ([]byte, error) {
	body, err := io.ReadAll(io.LimitReader(r, limit+1))
	if err != nil {
		return nil, fmt.Errorf("read body: %w", err)
	}
	if int64(len(body)) > limit {
		return nil, ErrTooLarge
	}
	return body, nil
}

// unmarshal rejects data behind the document.
func unmarshal(body []byte, to any) error {
	d := json.NewDecoder(bytes.NewReader(body))
	if err := d.Decode(to); err != nil {
		return plain(err)
	}
	if _, err := d.Token(); err != io.EOF {
		return errors.New("more than one JSON document")
	}
	return nil
}

// plain rewords errors of encoding/json for people who do not know Go.
func plain(err error) error {
	var wrong *json.UnmarshalTypeError
	switch {
	case errors.As(err, &wrong):
		if wrong.Field == "" {
			return fmt.Errorf("a JSON %s, not an object", wrong.Value)
		}
		return fmt.Errorf("field %q cannot be a %s", strings.TrimPrefix(wrong.Field, "Beat."), wrong.Value)
	case errors.Is(err, io.EOF):
		return errors.New("no JSON document")
	case errors.Is(err, io.ErrUnexpectedEOF):
		return errors.New("JSON document ends early")
	}
	return errors.New(strings.TrimPrefix(err.Error(), "json: "))
}

func missing(field string) error { return fmt.Errorf("missing field %q", field) }

// Unknown returns the field for which an older API rejected a heartbeat, from its error text; "" = it had another
// reason.
func Unknown(refusal string) string {
	name, ok := strings.CutPrefix(refusal, `unknown field "`)
	if name, whole := strings.CutSuffix(name, `"`); ok && whole {
		return name
	}
	return ""
}
