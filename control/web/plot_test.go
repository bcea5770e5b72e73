package web

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestTicksAreAtRoundTimes(t *testing.T) {
	end := time.Date(2027, 1, 6, 6, 51, 7, 0, time.UTC)
	for _, tc := range []struct {
		length, bar time.Duration
		want        string // each label with its place in percent
	}{
		{time.Minute, 5 * time.Second, "06:50:15@8 06:50:30@33 06:50:45@58 06:51:00@83"},
		{15 * time.Minute, 5 * time.Second, "06:40@26 06:45@59 06:50@92"},
		{time.Hour, time.Minute, "06:00@13 06:10@30 06:20@47 06:30@63 06:40@80 06:50@97"},
		{day, 10 * time.Minute, "12:00@21 18:00@46 00:00@71 06:00@96"},
		{week, time.Hour, "31 Dec@10 1 Jan@24 2 Jan@39 3 Jan@53 4 Jan@67 5 Jan@82 6 Jan@96"},
	} {
		var labels []string
		for _, tick := range newAxis(end, tc.length, tc.bar).Ticks() {
			labels = append(labels, fmt.Sprintf("%s@%.0f", tick.Text, 100*tick.Share))
		}
		if got := strings.Join(labels, " "); got != tc.want {
			t.Errorf("%v has the ticks %s, want %s", tc.length, got, tc.want)
		}
	}
}
