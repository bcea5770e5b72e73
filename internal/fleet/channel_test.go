package fleet

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func withAlerts(list string) string {
	return `{"home":"east","alerts":` + list + `,"regions":[
{"id":"east","origin":{"id":"east-origin","url":"https://a/"},"edges":[{"id":"east-edge","url":"https://b/"}]},
{"id":"west","origin":{"id":"west-origin","url":"https://c/"},"edges":[{"id":"west-edge","url":"https://d/"}]}]}`
}

func TestParseChannels(t *testing.T) {
	f, err := Parse([]byte(withAlerts(`[{"name":"all","url_file":"a"},
{"name":"pager","url_file":"b","format":"Slack","severity":"CRITICAL ","types":["Relay.*","store.down"],"regions":["west"],"accounts":["tn_a"],"remind_s":3600}]`)))
	if err != nil {
		t.Fatal(err)
	}
	want := []Channel{{Name: "all", URLFile: "a", Format: "json", Severity: Info}, {
		Name: "pager", URLFile: "b", Format: "slack", Severity: Critical, Types: []AlertType{"relay.*", StoreDown}, Regions: []string{"west"}, Accounts: []string{"tn_a"}, Remind: time.Hour,
	}}
	if diff := cmp.Diff(want, f.Channels); diff != "" {
		t.Errorf("channels (-want +got):\n%s", diff)
	}
	_, err = Parse([]byte(withAlerts(`[{},{"name":"a","url_file":"x","format":"pager","severity":"high","types":["relay.gone",1],"regions":["north"],"accounts":["b"],"remind_s":1},
{"name":"a","url_file":"x","format":"slack","secret_file":"y"}]`)))
	for _, text := range []string{
		"a channel of alerts: no name", "alerts without a name: no url_file", `format is "pager", not one of json, discord, slack`, `severity is "high", not one of info, warning, critical`,
		`types has "relay.gone", which does not exist`, "alerts a: types is a number, not a string", `regions has "north"`, `accounts has "b"`, "remind_s is 1, not a whole number from 60", "alerts a: twice", "signs only the format json",
	} {
		if err == nil || !strings.Contains(err.Error(), text) {
			t.Errorf("Parse = %v, want %s", err, text)
		}
	}
}

func TestChannelTakes(t *testing.T) {
	edge, origin := Alert{Type: RelayDown, Node: "e", Region: "east", Role: Edge}, Alert{Type: RelayUp, Node: "o", Region: "east", Role: Origin}
	gone, store := Alert{Type: PublisherGone, Node: "o", Region: "east", Scope: "tn_a"}, Alert{Type: StoreDown}
	for _, tc := range []struct {
		c    Channel
		want string
	}{
		{Channel{Severity: Info}, "edge origin gone store"},
		{Channel{Severity: Warning}, "edge origin store"},
		{Channel{Severity: Critical}, "origin store"},
		{Channel{Severity: Info, Types: []AlertType{"relay.*"}}, "edge origin"},
		{Channel{Severity: Info, Types: []AlertType{PublisherGone, StoreDown}}, "gone store"},
		{Channel{Severity: Info, Regions: []string{"east"}}, "edge origin gone"},
		{Channel{Severity: Info, Regions: []string{"west"}}, ""},
		{Channel{Severity: Info, Accounts: []string{"tn_a"}}, "gone"},
	} {
		var got []string
		for _, a := range []struct {
			name string
			Alert
		}{{"edge", edge}, {"origin", origin}, {"gone", gone}, {"store", store}} {
			if tc.c.Takes(a.Alert) {
				got = append(got, a.name)
			}
		}
		if strings.Join(got, " ") != tc.want {
			t.Errorf("%+v takes %v, want %s", tc.c, got, tc.want)
		}
	}
}
