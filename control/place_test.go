package control

import (
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/maxmind/mmdbwriter"
	"github.com/maxmind/mmdbwriter/mmdbtype"

	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/selection"
)

// cities is a database with the locations of two networks.
func cities(t *testing.T) string {
	t.Helper()
	tree, err := mmdbwriter.New(mmdbwriter.Options{DatabaseType: "Test"})
	if err != nil {
		t.Fatal(err)
	}
	for text, at := range map[string][2]float64{"81.2.69.0/24": {52.5, 13.4}, "81.2.70.0/24": {40.7, -74}} {
		_, network, err := net.ParseCIDR(text)
		if err != nil {
			t.Fatal(err)
		}
		place := mmdbtype.Map{"location": mmdbtype.Map{"latitude": mmdbtype.Float64(at[0]), "longitude": mmdbtype.Float64(at[1])}}
		if err := tree.Insert(network, place); err != nil {
			t.Fatal(err)
		}
	}
	name := filepath.Join(t.TempDir(), "city.mmdb")
	f, err := os.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, err := tree.WriteTo(f); err != nil {
		t.Fatal(err)
	}
	return name
}

// measuredSettings returns a configuration in which viewers are located by the address in X-Forwarded-For. All edges
// pass their health checks.
func measuredSettings(t *testing.T) conf.Control {
	edges := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(edges.Close)
	sum := sha256.Sum256(edges.Certificate().Raw)
	cfg := fleetSettings(t)
	cfg.GeoCity, cfg.TrustedProxies, cfg.RelayCertSHA256 = cities(t), []string{"127.0.0.1"}, []string{hex.EncodeToString(sum[:])}
	cfg.FleetFile = write(t, "fleet.json", `{"home":"eu","selection":"measured",`+patient+`"metros":{"ber":{"lat":52.5,"lon":13.4},"nyc":{"lat":40.7,"lon":-74},"par":{"lat":48.9,"lon":2.4},"syd":{"lat":-33.9,"lon":151.2}},"regions":[
{"id":"eu","name":"EU","origin":{"id":"eu-origin","url":"https://o.eu.example"},"edges":[{"id":"ber1","url":"`+edges.URL+`/ber1","metro":"ber"},{"id":"par1","url":"`+edges.URL+`/par1","metro":"par"}]},
{"id":"us","name":"US","origin":{"id":"us-origin","url":"https://o.us.example"},"edges":[{"id":"nyc1","url":"`+edges.URL+`/nyc1","metro":"nyc"},{"id":"syd1","url":"`+edges.URL+`/syd1","metro":"syd"}]}]}`)
	return cfg
}

// TestMeasured: viewers are offered relays nearby, and their measurements change the order for others nearby.
func TestMeasured(t *testing.T) {
	cfg := measuredSettings(t)
	i := start(t, cfg)
	beat := func() {
		for _, node := range []string{"eu-origin", "ber1", "par1", "us-origin", "nyc1", "syd1"} {
			i.beat(heartbeat.Beat{Node: node, Seq: 1})
		}
	}
	beat()
	_, key := i.account()
	stream := i.stream(key, `{"namespace":"demo/cam","public":true}`)
	admit := func(from string) (d Descriptor, order []string) {
		t.Helper()
		d = read[Descriptor](i.call("POST", "/v1/play/"+stream+"/admit", "", "", "X-Forwarded-For", from).want(200))
		for _, r := range d.Relays {
			order = append(order, r.ID)
		}
		return d, order
	}
	// Without measurements the nearest come first.
	berlin, newYork := []string{"ber1", "par1", "nyc1", "syd1"}, []string{"nyc1", "par1", "ber1", "syd1"}
	if d, got := admit("81.2.69.1"); !cmp.Equal(got, berlin) || d.Ahead != 3 {
		t.Errorf("a viewer in Berlin is offered %v, %d ahead, want %v, three ahead", got, d.Ahead, berlin)
	}
	if _, got := admit("81.2.70.1"); !cmp.Equal(got, newYork) {
		t.Errorf("a viewer in New York is offered %v, want %v", got, newYork)
	}
	d := read[Descriptor](i.call("POST", "/v1/tokens/viewer", key, `{"stream":"`+stream+`","address":"81.2.70.1"}`).want(200))
	if d.Relays[0].ID != "nyc1" {
		t.Errorf("an account that says where its viewer is gets %v", d.Relays)
	}

	// New York delivers to Berlin: twenty sessions report that, and the agent confirms them.
	var tokens []string
	for range 20 {
		d, _ := admit("81.2.69.1")
		tokens = append(tokens, d.TokenID)
		i.call("POST", "/v1/measurements", d.Token, `{"timings":[{"id":"nyc1","rtt_ms":10,"first_frame_ms":30}]}`, "X-Forwarded-For", "81.2.69.1").want(204)
	}
	if _, got := admit("81.2.69.1"); !cmp.Equal(got, berlin) {
		t.Errorf("reports count without a session: %v", got)
	}
	i.beat(heartbeat.Beat{Node: "nyc1", Seq: 2, Live: &heartbeat.Live{Added: tokens}})
	if _, got := admit("81.2.69.1"); got[0] != "nyc1" {
		t.Errorf("the measured edge is not first: %v", got)
	}
	if _, got := admit("81.2.70.1"); !cmp.Equal(got, newYork) {
		t.Errorf("what Berlin measured counts in New York: %v", got)
	}

	i.stop()
	i = start(t, cfg)
	beat()
	if _, got := admit("81.2.69.1"); got[0] != "nyc1" {
		t.Errorf("the measured edge is not first after a restart: %v", got)
	}
}

// TestAddressesAreDropped: only metro and network of a viewer are kept, not the address.
func TestAddressesAreDropped(t *testing.T) {
	cfg := measuredSettings(t)
	i := start(t, cfg)
	i.beat(heartbeat.Beat{Node: "ber1", Seq: 1})
	_, key := i.account()
	stream := i.stream(key, `{"namespace":"demo/cam","public":true}`)
	from := []string{"X-Forwarded-For", "81.2.69.123"}
	d := read[Descriptor](i.call("POST", "/v1/play/"+stream+"/admit", "", "", from...).want(200))
	i.call("POST", "/v1/tokens/viewer", key, `{"stream":"`+stream+`","address":"81.2.69.123"}`, from...).want(200)
	i.call("POST", "/v1/measurements", d.Token, `{"timings":[{"id":"ber1","first_frame_ms":30}]}`, from...).want(204)
	i.call("POST", "/v1/tokens/refresh", d.Token, "", from...).want(200)
	i.call("POST", "/v1/tokens/refresh", "wrong", "", from...).want(401)

	kept := map[string]string{"log": i.log.String()}
	for path, key := range map[string]string{"/v1/fleet": testOperator, "/v1/tokens": testOperator, "/v1/status": ""} {
		kept[path] = i.call("GET", path, key, "").want(200).body
	}
	files, err := filepath.Glob(cfg.Store + "*")
	if err != nil || len(files) == 0 {
		t.Fatalf("the store has the files %v, %v", files, err)
	}
	for _, name := range files {
		content, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		kept[name] = string(content)
	}
	for where, text := range kept {
		if strings.Contains(text, "81.2.69") {
			t.Errorf("a viewer's address is kept in %s", where)
		}
	}
	if !strings.Contains(strings.Join(slices.Collect(maps.Values(kept)), ""), d.TokenID) {
		t.Error("nothing of this viewer is found, not even the token's id")
	}
}

// TestForgedMeasurements: reports alone cannot make an edge look fast, whatever their number, token and content.
func TestForgedMeasurements(t *testing.T) {
	i := start(t, measuredSettings(t))
	for _, node := range []string{"ber1", "par1", "nyc1"} {
		i.beat(heartbeat.Beat{Node: node, Seq: 1})
	}
	_, key := i.account()
	stream := i.stream(key, `{"namespace":"demo/cam","public":true}`)
	from := []string{"X-Forwarded-For", "81.2.69.1"}
	admit := func() Descriptor {
		t.Helper()
		return read[Descriptor](i.call("POST", "/v1/play/"+stream+"/admit", "", "", from...).want(200))
	}
	report := func(token, timing string) answer {
		return i.call("POST", "/v1/measurements", token, `{"timings":[`+timing+`]}`, from...)
	}
	const fast = `{"id":"nyc1","first_frame_ms":1}`
	one, kicked := admit(), admit()
	i.beat(heartbeat.Beat{Node: "nyc1", Seq: 2, Live: &heartbeat.Live{Added: []string{one.TokenID, kicked.TokenID}}})
	for range 2 * selection.MeasuredFrom { // one session, reported repeatedly
		report(one.Token, fast+","+fast).want(204)
	}
	i.call("DELETE", "/v1/tokens/"+kicked.TokenID, key, "").want(204)
	report(kicked.Token, fast).want(410)
	publisher := read[struct{ Token string }](i.call("POST", "/v1/tokens/publisher", key, `{"stream":"`+stream+`"}`).want(200)).Token
	for name, token := range map[string]string{
		"none": "", "altered": one.Token[:len(one.Token)-4] + "AAAA", "a publisher's": publisher, "the account's key": key,
	} {
		if a := report(token, fast); a.status != 401 {
			t.Errorf("a report with %s: %d %s, want 401", name, a.status, a.body)
		}
	}
	for _, timing := range []string{
		`{"id":"nyc1","first_frame_ms":-1}`, `{"id":"nyc1","first_frame_ms":"1"}`, `{"id":"nyc1","first_frame_ms":1e999}`, `{"id":"` + strings.Repeat("x", 64) + `"}`,
		fast + strings.Repeat(","+fast, 16),
	} {
		if a := report(one.Token, timing); a.status != 400 {
			t.Errorf("%.80s: %d, want 400", timing, a.status)
		}
	}
	for range selection.MeasuredFrom { // many sessions, each with a report about a second relay
		d := admit()
		i.beat(heartbeat.Beat{Node: "nyc1", Seq: 2, Live: &heartbeat.Live{Added: []string{d.TokenID}}})
		report(d.Token, `{"id":"par1","first_frame_ms":9},`+fast).want(204)
	}
	report(one.Token, `{"id":"nowhere","first_frame_ms":1},{"id":"syd1","first_frame_ms":1e300}`).want(204)
	if first := admit().Relays[0].ID; first != "ber1" {
		t.Errorf("a viewer in Berlin is offered %s first: forged reports count", first)
	}
}
