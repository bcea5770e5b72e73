package docs

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/control"
	controlconf "github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/relay"
	"github.com/moqmesh/moqmesh/relay/conf"
)

// scrape starts a relay and returns its metrics in text form.
func scrape(t *testing.T) string {
	t.Helper()
	cfg, _, err := conf.Load([]string{
		"--listen", "127.0.0.1:0", "--listen-tls-generate", "localhost", "--internal-listen", "127.0.0.1:0", "--auth-public", "**",
	}, func(string) (string, bool) { return "", false }, os.ReadFile)
	if err != nil {
		t.Fatal(err)
	}
	r, err := relay.New(cfg, relay.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if err := r.Listen(t.Context()); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- r.Run(ctx, context.Background()) }()
	defer func() { cancel(); <-ended }()

	return get(t, fmt.Sprintf("http://%s/metrics", r.Addrs()["internal"]))
}

// labels of a sample, without those that a histogram adds.
func labels(sample string) string {
	var names []string
	for _, m := range regexp.MustCompile(`[{,]([a-z_]+)="`).FindAllStringSubmatch(sample, -1) {
		if m[1] != "le" {
			names = append(names, "`"+m[1]+"`")
		}
	}
	slices.Sort(names)
	return strings.Join(names, ", ")
}

// scrapeControl starts a control API and returns its metrics in text form.
func scrapeControl(t *testing.T) string {
	t.Helper()
	cfg := controlconf.Default()
	cfg.Listen, cfg.InternalListen, cfg.Relays = "127.0.0.1:0", "127.0.0.1:0", []string{"https://relay.example"}
	cfg.Store, cfg.AlertURLFile = filepath.Join(t.TempDir(), "db"), filepath.Join(t.TempDir(), "url")
	if err := os.WriteFile(cfg.AlertURLFile, []byte("http://127.0.0.1:1/"), 0o600); err != nil {
		t.Fatal(err)
	}
	s, err := control.New(t.Context(), cfg, slog.New(slog.DiscardHandler))
	if err == nil {
		err = s.Listen()
	}
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- s.Run(ctx) }()
	defer func() { cancel(); <-ended }()
	return get(t, fmt.Sprintf("http://%s/metrics", s.Addrs()["internal"]))
}

func get(t *testing.T, url string) string {
	t.Helper()
	response, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// seriesTable is the table of our series in the order of their names.
func seriesTable(text, prefix string) string {
	var table strings.Builder
	table.WriteString("| series | type | labels | meaning |\n|---|---|---|---|\n")
	var name, help, kind string
	for lines := bufio.NewScanner(strings.NewReader(text)); lines.Scan(); {
		line := lines.Text()
		if rest, ok := strings.CutPrefix(line, "# HELP "); ok {
			name, help, _ = strings.Cut(rest, " ")
		} else if rest, ok := strings.CutPrefix(line, "# TYPE "); ok {
			_, kind, _ = strings.Cut(rest, " ")
		} else if strings.HasPrefix(name, prefix) {
			fmt.Fprintf(&table, "| `%s` | %s | %s | %s |\n", name, kind, labels(line), help)
			name = "" // one row, however many samples
		}
	}
	return table.String()
}

func TestMetricsListsEverySeries(t *testing.T) {
	inManual(t)
	golden.Table(t, "reference/metrics.md", "series", seriesTable(scrape(t), "moqmesh_relay_"))
	golden.Table(t, "reference/metrics.md", "control series", seriesTable(scrapeControl(t), "moqmesh_control_"))
}
