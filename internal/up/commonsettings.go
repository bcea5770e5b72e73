package up

import (
	"crypto/sha256"
	"fmt"
	"iter"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/up/plan"
)

// machineKeys begin the keys in the programs' tables that belong to one machine, and are not passed on to another server.
var machineKeys = []string{
	"archive.folder", "transcode.ffmpeg.", "meter.api.", "ingest.whip_public", "control.geo_",
	"relay.internal.", "meter.internal.", "control.internal.", "ingest.internal.", "archive.internal.", "hls.internal.", "transcode.internal.",
}

// agreedKeys begin the keys that must have the same values on all servers, or viewers would get different answers from each.
var agreedKeys = []string{
	"name", "port", "rtmp_port", "rtmps_port", "srt_port", "fleet.", "control.", "archive.s3.url", "archive.record.", "archive.retention.",
}

func hasPrefixAmong(key string, prefixes []string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
}

// commonSettings returns the settings that another server takes over, by their dotted keys. Its ports are those that clients dial.
func (s Settings) commonSettings() plan.Values {
	ports := s.dialled()
	values := plan.Values{
		"name": s.Name, "port": ports.web, "rtmp_port": ports.RTMP, "rtmps_port": ports.RTMPS, "srt_port": ports.SRT, "whip_port": ports.WHIP,
		"acme.directory": s.ACME.Directory, "acme.root": s.ACME.Root, "acme.email": s.ACME.Email, "acme.profile": s.ACME.Profile,
		"acme.eab_key_id": s.ACME.KeyID, "acme.eab_key_file": s.ACME.KeyFile,
	}
	tables := map[string]config.Table{
		plan.RelayPart: s.Relay, plan.MeterPart: s.Meter, plan.ControlPart: s.Control, plan.IngestPart: s.Ingest,
		plan.ArchivePart: s.Archive, plan.HLSPart: s.HLS, plan.TranscodePart: s.Transcode, plan.FleetPart: s.Fleet,
	}
	for part, table := range tables {
		maps.Insert(values, leaves(part, table))
	}
	maps.DeleteFunc(values, func(key string, value any) bool { return value == "" || hasPrefixAmong(key, machineKeys) })
	return values
}

// leaves yields the values in a table and the tables below it, with their dotted keys. A list is one value.
func leaves(prefix string, table map[string]any) iter.Seq2[string, any] {
	return func(yield func(string, any) bool) {
		for name, value := range table {
			below, nested := value.(map[string]any)
			if !nested {
				if !yield(prefix+"."+name, value) {
					return
				}
				continue
			}
			for key, value := range leaves(prefix+"."+name, below) {
				if !yield(key, value) {
					return
				}
			}
		}
	}
}

// mapPaths returns a value with each absolute path in it replaced, also within lists and tables.
func mapPaths(value any, replace func(path string) string) any {
	switch v := value.(type) {
	case string:
		if filepath.IsAbs(v) {
			return replace(v)
		}
	case []any:
		mapped := make([]any, len(v))
		for i, entry := range v {
			mapped[i] = mapPaths(entry, replace)
		}
		return mapped
	case map[string]any:
		mapped := make(map[string]any, len(v))
		for name, entry := range v {
			mapped[name] = mapPaths(entry, replace)
		}
		return mapped
	}
	return value
}

// readSmallFile returns the content of a key, a certificate or the like; ok is false for anything else.
func readSmallFile(path string) (content []byte, ok bool) {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return nil, false
	}
	content, err := config.ReadFile(path)
	return content, err == nil
}

// settingDigests returns a digest of each setting on which the servers must agree. Each server may keep its files where it
// likes, and reach the database in its own way.
func (s Settings) settingDigests() map[string]string {
	digests := make(map[string]string)
	for key, value := range s.commonSettings() {
		if hasPrefixAmong(key, agreedKeys) && !strings.HasPrefix(key, "control.store") {
			sum := sha256.Sum256(fmt.Append(nil, mapPaths(value, func(string) string { return "a file" })))
			digests[key] = fmt.Sprintf("%x", sum[:8])
		}
	}
	return digests
}

// differingSettings reports the settings in which this server differs from another.
func (p *layout) differingSettings() error {
	own := p.settingDigests()
	for _, other := range p.otherServers() {
		keys := slices.AppendSeq(slices.Collect(maps.Keys(own)), maps.Keys(other.Settings))
		keys = slices.DeleteFunc(keys, func(key string) bool { return own[key] == other.Settings[key] })
		if len(keys) > 0 {
			slices.Sort(keys)
			return fmt.Errorf("the server %s has other values for %s", other.ID, strings.Join(slices.Compact(keys), ", "))
		}
	}
	return nil
}
