package controlcmd

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"net/url"
	"os"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/token"
)

// inviteAndJoin runs "fleet invite" with some flags, and joins with its ticket.
func (c controlTool) inviteAndJoin(flags, relayURL string) {
	c.t.Helper()
	var invitation apitypes.Invitation
	if err := json.Unmarshal([]byte(c.do("fleet|invite|--json|"+flags)), &invitation); err != nil {
		c.t.Fatal(err)
	}
	key, err := token.GenerateKey("ES256", token.MemberKeyPrefix+rand.Text(), nil)
	if err != nil {
		c.t.Fatal(err)
	}
	base, _ := url.Parse(c.api)
	request := apitypes.JoinRequest{Ticket: invitation.Ticket, URL: relayURL, Key: "mk_" + rand.Text(), PublicKey: string(key.JSON())}
	if _, err := (&controlapi.Client{Base: base}).Join(c.t.Context(), request); err != nil {
		c.t.Fatal(err)
	}
}

func TestFleetPrice(t *testing.T) {
	var file string
	writeFleet := func(moreRegions string) {
		doc := `{"home":"east","prices_per_gb":{"currency":"EUR","viewers":0.08,"between_regions":0.02},
			"regions":[{"id":"east","origin":{"id":"east","url":"https://east.example","viewers":true}}` + moreRegions + `]}`
		if err := os.WriteFile(file, []byte(doc), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	api, key := startControl(t, func(cfg *conf.Control) {
		file = cfg.FleetFile
		writeFleet("")
	})
	c := controlTool{t, api, key}
	shows := func(args, want string) {
		t.Helper()
		if out := c.do(args); !strings.Contains(strings.Join(strings.Fields(out), " "), want) {
			t.Errorf("moqmesh %s lacks %q:\n%s", args, want, out)
		}
	}
	c.inviteAndJoin("--region|south|--link-price|0|--viewer-price|0.5", "https://south.example/")
	c.inviteAndJoin("--region|hub|--transit", "https://hub.example/")
	shows("fleet|price", "hub 1 0.02 (general) 0.08 (general) no price south 1 0 0.5 no price Prices are in EUR")
	shows("fleet|price|south|--viewer-price|0.01|--within-price|0.002", "REGION south 1 0 0.01 0.002 Prices")

	// 100 viewers of 1 Mbit/s get 1,080 GB a day.
	var p prediction
	if err := json.Unmarshal([]byte(c.do("what-if|--json|--viewers|100|--mbps|1|"+file)), &p); err != nil {
		t.Fatal(err)
	}
	perDay := make(map[string]float64)
	for _, r := range p.Regions {
		perDay[r.ID] = r.PerDay.After
	}
	if perDay["east"] != 86.4 || perDay["south"] != 10.8 || perDay["hub"] != 0 {
		t.Errorf("what-if says that viewers cost %v a day", perDay)
	}

	for args, want := range map[string]string{
		"south|--link-price|$1": "without a currency sign", "south|--link-price|NaN": "want a number", "south|--link-price|-1": "want a number",
		"--clear": "want the REGION", "south|--clear|--link-price|1": "either", "east|--link-price|1": "prices_per_gb.from.east",
		"east": "has its prices there", "suoth|--link-price|1": "no relay has joined",
	} {
		if status, _, stderr := c.run("fleet|price|" + args); status == cli.ExitOK || !strings.Contains(stderr, want) {
			t.Errorf("moqmesh fleet price %s = %d, %s, want %q", args, status, stderr, want)
		}
	}

	c.do("fleet|remove|south")
	shows("fleet|price|south", "south 0 0 0.01 0.002")
	writeFleet(`,{"id":"south","origin":{"id":"south","url":"https://south.example","viewers":true}}`)
	testproc.Eventually(t, "the file's prices apply", func() error {
		if out := c.do("fleet|price"); !strings.Contains(out, "The prices of south are not in use") {
			return errors.New(out)
		}
		return nil
	})
	c.do("fleet|price|south|--clear")
	if out := c.do("fleet|price"); strings.Contains(out, "south") {
		t.Errorf("after --clear:\n%s", out)
	}
}
