package control

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/golden"
)

func TestMemberLearnsTheInstances(t *testing.T) {
	settings := fleetSettings(t)
	want := []string{"https://a.example/", "https://b.example/"}
	file := strings.Replace(golden.Read(t, settings.FleetFile), "{", `{"api_urls": ["`+strings.Join(want, `", "`)+`"],`, 1)
	if err := os.WriteFile(settings.FleetFile, []byte(file), 0o600); err != nil {
		t.Fatal(err)
	}
	i := start(t, settings)
	relay := i.applicant("south", "edge.example")
	for _, got := range []answer{i.joinAs(relay), i.call("POST", "/v1/members/check-in", relay.Key, `{}`)} {
		if v := read[apitypes.Membership](got.want(200)); !slices.Equal(v.Instances, want) {
			t.Errorf("the instances are %v, want %v", v.Instances, want)
		}
	}
}
