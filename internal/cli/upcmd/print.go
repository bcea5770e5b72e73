package upcmd

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path"
	"strings"

	"github.com/moqmesh/moqmesh/internal/up"
)

const exported = `The files use the keys and data in %[2]s.
Stop "moqmesh up", and run each of these as a service:

  moqmesh-control serve %[1]s/control.toml
  moqmesh-meter %[1]s/meter.toml
  moqmesh-relay %[1]s/relay.toml
  moqmesh-archive %[1]s/archive.toml
  moqmesh-hls %[1]s/hls.toml
  moqmesh-ingest %[1]s/ingest.toml
%[3]s
The API keeps its address. The relay, the archive, HLS and WHIP get ports of their own.
`

func (c *command) printExported(dir string) error {
	transcoder := ""
	if _, err := os.Stat(dir + "/transcode.toml"); err == nil {
		transcoder = "  moqmesh-transcode " + dir + "/transcode.toml\n"
	}
	_, err := fmt.Fprintf(c.std.Out, exported, dir, c.options.Folder, transcoder)
	return err
}

// print writes the summary. Without secrets, which must not reach a journal, it says how to get them.
func (c *command) print(s up.Summary) {
	if c.json {
		out := json.NewEncoder(c.std.Out)
		out.SetEscapeHTML(false)
		_ = out.Encode(s) // a closed pipe must not stop the service
		return
	}
	var b strings.Builder
	show := c.options.Folder.ShowCommand()
	switch {
	case s.Member:
		fmt.Fprintf(&b, "This machine is the relay %s in the region %s of %s\n", s.Node, s.Region, s.API)
	case s.OperatorKey == "":
		fmt.Fprintf(&b, "moqmesh is ready at %s\nKeys are printed only to a terminal. To see where to stream and watch, run: %s\n", s.API, show)
	default:
		b.WriteString(describeServer(s, show))
	}
	for _, note := range s.Notes {
		fmt.Fprintf(&b, "\n%s\n", note)
	}
	if fmt.Fprintf(&b, "\nData and logs are in %s\n", s.Folder); s.Ports != nil {
		fmt.Fprintf(&b, "The firewall has to allow %s.\n", strings.Join(s.Ports, ", "))
	}
	_, _ = fmt.Fprint(c.std.Out, b.String())
}

func describeServer(s up.Summary, show string) string {
	server, key := path.Split(cmp.Or(s.Ingest.RTMPS, s.Ingest.RTMP))
	watch := "Watch"
	if s.Private {
		watch += " (the stream is private; these links work for a day. For new ones: " + show + ")"
	}
	return "moqmesh is ready.\n" +
		section("Stream (in OBS: Settings > Stream > Custom)", row{"Server", strings.TrimSuffix(server, "/")}, row{"Stream key", key}, row{"SRT", s.Ingest.SRT}, row{"WHIP", s.Ingest.WHIP}) +
		section(watch, row{"Browser", s.Watch}, row{"HLS", s.HLS}) +
		section("Manage (log in with any user name)", row{"Page", s.Operator}, row{"Password", s.OperatorKey}, row{"API", s.API + "v1/"}, row{"Account key", s.AccountKey})
}

type row struct{ label, value string }

// section lists the rows that have a value.
func section(title string, rows ...row) string {
	var b strings.Builder
	for _, r := range rows {
		if r.value != "" {
			fmt.Fprintf(&b, "  %-12s %s\n", r.label, r.value)
		}
	}
	if b.Len() == 0 {
		return ""
	}
	return "\n" + title + "\n" + b.String()
}
