package controlcmd

import (
	"bytes"
	"cmp"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"math"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/token"
)

// wanted is a file of accounts and streams. Fields that it omits are nil or empty.
type wanted struct {
	Accounts []wantedAccount `toml:"accounts" json:"accounts"`
}

type wantedAccount struct {
	Name          string         `toml:"name" json:"name"` // by which the account is found
	Suspended     *bool          `toml:"suspended" json:"suspended"`
	MaxStreams    *countValue    `toml:"max_streams" json:"max_streams"`
	MaxViewers    *countValue    `toml:"max_viewers" json:"max_viewers"`
	MaxMonthBytes *sizeValue     `toml:"max_month_bytes" json:"max_month_bytes"`
	SharedSeats   *bool          `toml:"shared_seats" json:"shared_seats"`
	OneViewer     *bool          `toml:"one_viewer_per_seat" json:"one_viewer_per_seat"`
	OverLimit     string         `toml:"over_limit" json:"over_limit"`
	Streams       []wantedStream `toml:"streams" json:"streams"`

	MaxRecordingBytes *sizeValue  `toml:"max_recording_bytes" json:"max_recording_bytes"`
	MaxRecordingAgeS  *countValue `toml:"max_recording_age_s" json:"max_recording_age_s"`
	MaxTranscoded     *countValue `toml:"max_transcoded_streams" json:"max_transcoded_streams"`
	MaxBroadcasts     *countValue `toml:"max_broadcasts" json:"max_broadcasts"`
	MaxPublishBPS     *countValue `toml:"max_publish_bps" json:"max_publish_bps"`
}

type wantedStream struct {
	Namespace   string      `toml:"namespace" json:"namespace"`
	Seats       *countValue `toml:"seats" json:"seats"`
	TurnS       *countValue `toml:"turn_s" json:"turn_s"`
	Public      *bool       `toml:"public" json:"public"`
	Protected   *bool       `toml:"protected" json:"protected"`
	SharedSeats *bool       `toml:"shared_seats" json:"shared_seats"`
	OneViewer   *bool       `toml:"one_viewer_per_seat" json:"one_viewer_per_seat"`
	Record      *bool       `toml:"record" json:"record"`
	Rewind      *bool       `toml:"rewind" json:"rewind"`
	Transcode   *bool       `toml:"transcode" json:"transcode"`
	Region      *string     `toml:"region" json:"region"`
	HLSAccess   string      `toml:"hls_access" json:"hls_access"`
	Keys        []string    `toml:"keys" json:"keys"` // names of stream keys
}

// wantedFields are all names in such a file.
var wantedFields = []string{"accounts", "name", "suspended", "max_streams", "max_viewers", "max_month_bytes", "over_limit", "streams", "namespace", "seats", "turn_s", "public", "protected", "one_viewer_per_seat", "shared_seats", "keys",
	"max_broadcasts", "max_publish_bps", "hls_access",
	"record", "rewind", "max_recording_bytes", "max_recording_age_s", "transcode", "max_transcoded_streams", "region"}

// noLimit is the value of a limit that the file lifts, with "none" or null.
const noLimit = math.MinInt64

// limitOf returns nil for a limit that the file omits or lifts.
func limitOf[T ~int64](v *T) *int64 {
	if v == nil || *v == noLimit {
		return nil
	}
	return new(int64(*v))
}

// nullLifts reads null as noLimit, which the decoder would take for an omitted field.
func nullLifts[T ~int64]() *jsonv2.Unmarshalers {
	return jsonv2.UnmarshalFromFunc(func(d *jsontext.Decoder, v **T) error {
		if d.PeekKind() != 'n' {
			return errors.ErrUnsupported // the type reads it
		}
		*v = new(T(noLimit))
		return d.SkipValue()
	})
}

// sizeValue is a number of bytes, as a number or with a unit.
type sizeValue int64

func (v *sizeValue) UnmarshalText(written []byte) error {
	if string(written) == "none" {
		*v = noLimit
		return nil
	}
	n, err := byteCount(string(written))
	if err != nil {
		return errors.New(`want bytes such as 4096, "512MB" or "8GiB"`)
	}
	*v = sizeValue(n)
	return nil
}

func (v *sizeValue) UnmarshalJSON(doc []byte) error {
	written := string(doc)
	if doc[0] == '"' {
		if err := json.Unmarshal(doc, &written); err != nil {
			return err
		}
	}
	return v.UnmarshalText([]byte(written))
}

// countValue is a whole number, with or without quotes.
type countValue int64

func (v *countValue) UnmarshalText(written []byte) error {
	if string(written) == "none" {
		*v = noLimit
		return nil
	}
	n, err := wholeNumber(string(written))
	if err != nil {
		n, err = strconv.ParseInt(string(written), 0, 64) // TOML also has 1_000 and 0x10
	}
	if err != nil {
		return fmt.Errorf("found %.32q, want a whole number", written)
	}
	*v = countValue(n)
	return nil
}

func (v *countValue) UnmarshalJSON(doc []byte) error {
	return v.UnmarshalText(bytes.Trim(doc, `"`))
}

// readWanted reads a file: JSON if its content begins like that, else TOML.
func readWanted(name string, stdin io.Reader) (*wanted, error) {
	doc, err := cli.ReadFile(name, stdin, config.MaxFile)
	if err != nil {
		return nil, err
	}
	if name == "-" {
		name = "standard input"
	}
	v := new(wanted)
	if bad, ok := errors.AsType[*text.Error](text.Check(doc)); ok {
		return nil, fmt.Errorf("%s:%d:%d: %s", name, bad.Line, bad.Column, bad.Text)
	}
	parse := parseTOML
	if strings.EqualFold(filepath.Ext(name), ".json") || bytes.HasPrefix(bytes.TrimSpace(doc), []byte("{")) {
		parse = parseJSON
	}
	if err := parse(doc, v); err != nil {
		return nil, fmt.Errorf("%s:%w", name, err)
	}
	if err := v.check(); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return v, nil
}

// parseTOML and parseJSON return errors that begin with line and column.
func parseTOML(doc []byte, v *wanted) error {
	err := toml.NewDecoder(bytes.NewReader(doc)).DisallowUnknownFields().Decode(v)
	if unknown, ok := errors.AsType[*toml.StrictMissingError](err); ok {
		first := unknown.Errors[0]
		line, column := first.Position()
		key := first.Key()
		return at(line, column, unknownField(key[len(key)-1]))
	}
	if wrong, ok := errors.AsType[*toml.DecodeError](err); ok {
		line, column := wrong.Position()
		why := text.Odd(doc[text.Offset(doc, line, column):])
		return at(line, column, cmp.Or(why, withoutGoTypes(strings.TrimPrefix(wrong.Error(), "toml: "))))
	}
	return err
}

var wrongTOML = regexp.MustCompile(`^cannot decode TOML (.+) into .*?(\S+)$`)

// withoutGoTypes rewords the decoder's complaint about a value of the wrong type.
func withoutGoTypes(complaint string) string {
	m := wrongTOML.FindStringSubmatch(complaint)
	if m == nil {
		return complaint
	}
	want := "a table"
	switch goType := strings.TrimPrefix(m[2], "*"); {
	case strings.HasPrefix(goType, "[]"):
		want = "a list"
	case strings.HasSuffix(goType, "Value"):
		want = "a whole number"
	case goType == "bool":
		want = "true or false"
	case goType == "string":
		want = "text in quotes"
	}
	return fmt.Sprintf("found a TOML %s, want %s", m[1], want)
}

func parseJSON(doc []byte, v *wanted) error {
	if wrong, ok := errors.AsType[*text.Error](text.JSON(doc, new(any))); ok {
		return at(wrong.Line, wrong.Column, wrong.Text)
	}
	// Only the errors of version 2 have a place.
	err := jsonv2.Unmarshal(doc, v, json.DefaultOptionsV1(), json.ReportErrorsWithLegacySemantics(false), jsonv2.RejectUnknownMembers(true),
		jsonv2.WithUnmarshalers(jsonv2.JoinUnmarshalers(nullLifts[countValue](), nullLifts[sizeValue]())))
	wrong, ok := errors.AsType[*jsonv2.SemanticError](err)
	switch {
	case err == nil:
		return nil
	case !ok:
		return at(1, 1, err.Error())
	}
	line, column := text.Place(doc, int(wrong.ByteOffset))
	if errors.Is(err, jsonv2.ErrUnknownName) {
		return at(line, column, unknownField(wrong.JSONPointer.LastToken()))
	}
	key := cmp.Or(strings.Join(slices.Collect(wrong.JSONPointer.Tokens()), "."), "the file")
	return at(line, column, fmt.Sprintf("%s: found %s, want %s", key, quoteValue(doc[wrong.ByteOffset:]), kindOf(wrong.GoType)))
}

// quoteValue returns the beginning of the first JSON value in a text.
func quoteValue(rest []byte) string {
	token, _ := jsontext.NewDecoder(bytes.NewReader(rest), jsontext.AllowInvalidUTF8(true)).ReadToken() // the syntax has been checked
	switch token.Kind() {
	case '{':
		return "an object"
	case '[':
		return "a list"
	case '"':
		return fmt.Sprintf("%.32q", token.String())
	}
	return fmt.Sprintf("%.32s", token.String())
}

func kindOf(t reflect.Type) string {
	switch t.Kind().String() {
	case "int64":
		return "a whole number"
	case "bool":
		return "true or false"
	case "string":
		return "text in quotes"
	case "slice":
		return "a list"
	}
	return "an object"
}

func at(line, column int, why string) error { return fmt.Errorf("%d:%d: %s", line, column, why) }

func unknownField(name string) string {
	if slices.Contains(wantedFields, name) {
		return fmt.Sprintf("%q does not belong here", name)
	}
	return fmt.Sprintf("unknown key %q%s", name, config.Meant(name, wantedFields))
}

// The API's bounds on seats, viewers and streams, and on a turn in seconds.
const maxCount, maxTurn = 1_000_000_000, 30 * 24 * 3600

// check finds what the API would refuse, and what cannot be told apart, before anything is changed.
func (v *wanted) check() error {
	var found []error
	wrong := func(format string, args ...any) { found = append(found, fmt.Errorf(format, args...)) }
	if len(v.Accounts) == 0 {
		wrong("no accounts: the file lists none under [[accounts]]")
	}
	var names []string
	for i := range v.Accounts {
		a := &v.Accounts[i]
		a.Name = text.Trim(a.Name)
		if a.Name == "" {
			wrong("account %d has no name", i+1)
			continue
		}
		if slices.Contains(names, a.Name) {
			wrong("account %q: listed twice", a.Name)
		}
		names = append(names, a.Name)
		if a.OverLimit != "" {
			action, err := parseOverLimit(a.OverLimit)
			if err != nil {
				wrong("account %q: over_limit: found %q, %v", a.Name, a.OverLimit, err)
			}
			a.OverLimit = action
		}
		for field, n := range map[string]*int64{"max_streams": limitOf(a.MaxStreams), "max_viewers": limitOf(a.MaxViewers), "max_transcoded_streams": limitOf(a.MaxTranscoded), "max_month_bytes": limitOf(a.MaxMonthBytes),
			"max_broadcasts": limitOf(a.MaxBroadcasts), "max_publish_bps": limitOf(a.MaxPublishBPS)} {
			if n != nil && *n < 0 {
				wrong("account %q: %s is negative", a.Name, field)
			}
		}
		for field, n := range map[string]*int64{"max_streams": limitOf(a.MaxStreams), "max_viewers": limitOf(a.MaxViewers), "max_transcoded_streams": limitOf(a.MaxTranscoded),
			"max_broadcasts": limitOf(a.MaxBroadcasts)} {
			if n != nil && *n > maxCount {
				wrong("account %q: %s is more than %d; write \"none\" for no limit", a.Name, field, maxCount)
			}
		}
		if n := limitOf(a.MaxRecordingBytes); n != nil && *n < 1 {
			wrong("account %q: max_recording_bytes is less than 1", a.Name)
		}
		if n := limitOf(a.MaxRecordingAgeS); n != nil && (*n < apitypes.MinRecordingAge || *n > apitypes.MaxRecordingAge) {
			wrong("account %q: max_recording_age_s is less than a minute, or more than a hundred years", a.Name)
		}
		transcoded := slices.DeleteFunc(slices.Clone(a.Streams), func(s wantedStream) bool { return !s.transcodes() })
		if limitOf(a.MaxTranscoded) != nil && countValue(len(transcoded)) > max(*a.MaxTranscoded, 0) {
			wrong("account %q: %d streams with transcode are more than its max_transcoded_streams", a.Name, len(transcoded))
		}
		if limitOf(a.MaxStreams) != nil && countValue(len(a.Streams)) > max(*a.MaxStreams, 0) {
			wrong("account %q: %d streams are more than its max_streams", a.Name, len(a.Streams))
		}
		var taken []string
		for n := range a.Streams {
			s := &a.Streams[n]
			s.Namespace = text.Trim(s.Namespace)
			if err := s.check(); err != nil {
				wrong("account %q, stream %d: %w", a.Name, n+1, err)
			}
			if slices.Contains(taken, s.Namespace) {
				wrong("account %q: stream %q is listed twice", a.Name, s.Namespace)
			}
			taken = append(taken, s.Namespace)
		}
	}
	return errors.Join(found...)
}

func (w *wantedStream) check() error {
	if _, err := token.Below(w.Namespace); w.Namespace == "" || err != nil || w.Namespace != token.Clean(w.Namespace) {
		return fmt.Errorf("namespace %q is not a path such as demo/cam, without *", w.Namespace)
	}
	if limitOf(w.Seats) != nil && (*w.Seats < 0 || *w.Seats > maxCount) {
		return fmt.Errorf("seats is not 0 to %d", maxCount)
	}
	if limitOf(w.TurnS) != nil && (*w.TurnS < 1 || *w.TurnS > maxTurn) {
		return fmt.Errorf("turn_s is not 1 to %d", maxTurn)
	}
	if w.HLSAccess != "" {
		access, err := parseHLSAccess(w.HLSAccess)
		if err != nil {
			return fmt.Errorf("hls_access: found %q, %w", w.HLSAccess, err)
		}
		w.HLSAccess = access
	}
	for i := range w.Keys {
		w.Keys[i] = text.Trim(w.Keys[i])
		if w.Keys[i] == "" || slices.Contains(w.Keys[:i], w.Keys[i]) {
			return errors.New("keys has a name that is empty, or twice")
		}
	}
	return nil
}
