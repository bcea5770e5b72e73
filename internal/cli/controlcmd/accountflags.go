package controlcmd

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/text"
)

// body is a request to the API. null removes a limit.
type body map[string]any

// limitFlag is a number, or "none".
type limitFlag struct {
	into  body
	field string
	parse func(string) (int64, error)
	want  string
}

func (f limitFlag) Set(written string) error {
	if text.Trim(written) == "none" {
		f.into[f.field] = nil
		return nil
	}
	n, err := f.parse(written)
	if err != nil || n < 0 {
		return fmt.Errorf("want %s, or none", f.want)
	}
	f.into[f.field] = n
	return nil
}

func (f limitFlag) String() string { return "" }

func wholeNumber(s string) (int64, error) { return strconv.ParseInt(text.Whole(s), 10, 64) }

func byteCount(s string) (int64, error) {
	n, err := config.ParseBytes(s)
	return int64(n), err
}

func seconds(s string) (int64, error) {
	d, err := config.ParseDuration(s)
	if err == nil && d.Seconds() < 1 {
		err = errors.New("less than a second")
	}
	return int64(d.Seconds()), err
}

func bitrate(s string) (int64, error) {
	n, err := config.ParseRate(s)
	return int64(n), err
}

// keyword returns a choice as the API spells it.
func keyword(written string) string {
	return strings.NewReplacer("-", "_", " ", "_").Replace(strings.ToLower(text.Trim(written)))
}

func parseHLSAccess(written string) (string, error) {
	if access := keyword(written); slices.Contains(apitypes.HLSAccesses, access) {
		return access, nil
	}
	return "", errors.New("want always, unless_limited or never")
}

func parseOverLimit(written string) (string, error) {
	action := keyword(written)
	if action != "refuse" && action != "warn" && action != "cut_off" {
		return "", errors.New("want refuse, warn or cut_off")
	}
	return action, nil
}

// addLimits and addStreamFlags add flags, and return the request in which those that are given end up.
func addLimits(flags *cli.FlagSet) body {
	sent := body{}
	flags.Var(limitFlag{sent, "max_streams", wholeNumber, "a whole number"}, "max-streams", "`NUMBER` of streams that it may have, or none")
	flags.Var(limitFlag{sent, "max_transcoded_streams", wholeNumber, "a whole number"}, "max-transcoded-streams", "`NUMBER` of its streams that may be transcoded, or none")
	flags.Var(limitFlag{sent, "max_broadcasts", wholeNumber, "a whole number"}, "max-broadcasts", "`NUMBER` of broadcasts that it may publish at each relay and ingest, or none for their own limit")
	flags.Var(limitFlag{sent, "max_publish_bps", bitrate, `a bitrate such as "20Mbps"`}, "max-publish-bitrate", "`BITRATE` that it may send to each relay and ingest, such as 20Mbps, or none for their own limit")
	flags.Var(limitFlag{sent, "max_viewers", wholeNumber, "a whole number"}, "max-viewers", "`NUMBER` of viewers that all its streams may have at once, or none")
	flags.Var(limitFlag{sent, "max_month_bytes", byteCount, `bytes such as "500GB"`}, "max-month-bytes", "`SIZE` of what relays may send to its viewers in a calendar month, such as 5TB, or none")
	flags.Var(limitFlag{sent, "max_recording_bytes", byteCount, `bytes such as "500GB"`}, "max-recording-bytes", "`SIZE` of the recordings that each archive keeps, or none for the archive's own limit")
	flags.Var(limitFlag{sent, "max_recording_age_s", seconds, `a duration such as "30d"`}, "max-recording-age", "`DURATION` for which archives keep its recordings, or none for their own limit")
	flags.Var(switchFlag{sent, "one_viewer_per_seat"}, "one-viewer-per-seat", "in all its streams: of viewers who share a seat, only the newest stays")
	flags.Var(switchFlag{sent, "shared_seats"}, "shared-seats", "several viewers may watch from one seat although --max-viewers is set")
	flags.Func("over-limit", "`ACTION` at a limit: refuse new viewers (the default), only warn, or also cut_off its viewers once the traffic is used up", func(written string) (err error) {
		sent["over_limit"], err = parseOverLimit(written)
		return err
	})
	return sent
}

func addStreamFlags(flags *cli.FlagSet) body {
	sent := body{}
	flags.Var(limitFlag{sent, "seats", wholeNumber, "a whole number"}, "seats", "`NUMBER` of viewers at once, or none for no limit")
	flags.Var(limitFlag{sent, "turn_s", seconds, `a duration such as "30m"`}, "turn", "`DURATION` that one viewer may stay, such as 30m, or none for no limit")
	flags.Var(switchFlag{sent, "public"}, "public", "anybody may watch")
	flags.Var(switchFlag{sent, "protected"}, "protected", "relays of a fleet pull it over two routes, at twice the traffic between them")
	flags.Var(switchFlag{sent, "one_viewer_per_seat"}, "one-viewer-per-seat", "of viewers who share a seat, only the newest stays")
	flags.Var(switchFlag{sent, "shared_seats"}, "shared-seats", "several viewers may watch from one seat although --seats is set")
	flags.Var(switchFlag{sent, "record"}, "record", "archives record it")
	flags.Var(switchFlag{sent, "rewind"}, "rewind", "its viewers may rewind, and download clips")
	flags.Var(switchFlag{sent, "transcode"}, "transcode", "transcoders make smaller renditions of it, and AAC from Opus")
	flags.Func("hls-access", "`WHEN` its viewers get HLS, where any number can share a seat: always, unless_limited or never", func(written string) (err error) {
		sent["hls_access"], err = parseHLSAccess(written)
		return err
	})
	flags.Func("region", "`ID` of the region whose origin its publishers use, or \"\" for home", func(written string) error {
		sent["region"] = text.Trim(written)
		return nil
	})
	return sent
}

// switchFlag sets a field of a request to true or false.
type switchFlag struct {
	sent  body
	field string
}

func (f switchFlag) Set(written string) error {
	on, ok := config.ParseBool(written)
	if !ok {
		return cli.ErrParse
	}
	f.sent[f.field] = on
	return nil
}

func (f switchFlag) Get() any         { return false }
func (f switchFlag) String() string   { return "" }
func (f switchFlag) IsBoolFlag() bool { return true }

// keyOut is where a new key goes: to the terminal, or to a file.
type keyOut struct{ file string }

func addKeyOut(flags *cli.FlagSet) *keyOut {
	k := new(keyOut)
	flags.StringVar(&k.file, "out", "", "write the key to a new `FILE` that only you can read, and do not print it")
	return k
}

// create runs a call that creates a key. The file is made first: a key that cannot be saved would be lost.
func (k *keyOut) create(out io.Writer, asJSON bool, call func() ([]byte, error)) error {
	var file *os.File
	if k.file != "" {
		var err error
		if file, err = newKeyFile(k.file); err != nil {
			return err
		}
		defer file.Close()
	}
	doc, err := call()
	var v struct{ Scope, ID, Key string }
	if err == nil {
		err = json.Unmarshal(doc, &v)
	}
	if err != nil {
		if file != nil {
			os.Remove(k.file)
		}
		return err
	}
	if file != nil {
		if _, err := fmt.Fprintln(file, v.Key); err != nil {
			return fmt.Errorf("write key: %w", err)
		}
		v.Key = ""
		if doc, err = withoutKey(doc); err != nil {
			return err
		}
	}
	if asJSON {
		_, err = out.Write(doc)
		return err
	}
	for _, line := range [][2]string{{"account", v.Scope}, {"key id", v.ID}, {"key", v.Key}} {
		if line[1] != "" {
			fmt.Fprintf(out, "%-9s%s\n", line[0], line[1])
		}
	}
	return nil
}

func newKeyFile(name string) (*os.File, error) {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, fmt.Errorf("write key: %w", text.FileError(err))
	}
	return f, nil
}

// withoutKey removes the secret from an answer.
func withoutKey(doc []byte) ([]byte, error) {
	var v map[string]json.RawMessage
	if err := json.Unmarshal(doc, &v); err != nil {
		return nil, err
	}
	delete(v, "key")
	doc, err := json.Marshal(v)
	return append(doc, '\n'), err
}
