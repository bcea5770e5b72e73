package alert

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

var noon = time.Date(2026, 11, 1, 12, 0, 0, 0, time.UTC)

// region is all that comes of a region that goes down at once, its own alert last.
func region(edges int) []fleet.Alert {
	all := []fleet.Alert{{Type: fleet.RelayUp, Node: "other", At: noon}}
	for n := range edges {
		all = append(all, fleet.Alert{Type: fleet.RelayDown, Node: fmt.Sprint("edge", n), Role: fleet.Edge, At: noon})
	}
	return append(all, fleet.Alert{Type: fleet.RelayDown, Node: "origin", Role: fleet.Origin, At: noon}, fleet.Alert{Type: fleet.RegionDown, Region: "east", At: noon})
}

// texts empties an outbox.
func (o *outbox) texts(now time.Time) (all []string) {
	for m, ok := o.next(now); ok; m, ok = o.next(now) {
		all = append(all, strings.TrimSpace(fmt.Sprintln(m.Type, m.Subject(), m.Count, len(m.of))))
	}
	return all
}

// TestManyAtOnce: the weightiest come first, the rest is summed up.
func TestManyAtOnce(t *testing.T) {
	var o outbox
	for _, a := range region(250) {
		o.add(noon, a)
	}
	got := o.texts(noon)
	if len(got) != MaxApart+1 || got[0] != "region.down region east 0 1" || got[1] != "relay.down node origin 0 1" || got[2] != "relay.down node edge0 0 1" ||
		got[MaxApart] != "alerts.more region  233 233" {
		t.Errorf("%d messages: %s", len(got), strings.Join(got, "\n"))
	}
	o.add(noon, down("a"))
	o.add(noon, down("b"))
	if got := o.texts(noon.Add(time.Minute)); len(got) != 2 {
		t.Errorf("a minute later: %v", got)
	}
}

// TestOneAfterAnother: alerts that come apart are not sent each by itself either, where they are many.
func TestOneAfterAnother(t *testing.T) {
	var o outbox
	sent, alerts, waits := 0, 0, time.Duration(0)
	for after := time.Duration(0); after < time.Minute; after += time.Minute / 300 {
		a := down(fmt.Sprint(after))
		a.At = noon.Add(after)
		o.add(a.At, a)
		for m, ok := o.next(a.At); ok; m, ok = o.next(a.At) {
			sent++
			alerts += len(m.of)
			waits = max(waits, a.At.Sub(m.of[0].At))
		}
	}
	if most := MaxApart + int(time.Minute/gather); sent > most || alerts < 250 || waits > gather {
		t.Errorf("%d of 300 alerts are told in %d messages, after %v at most, want no more than %d", alerts, sent, waits, most)
	}
}

// TestSummaryNotDelivered: what one message stood for is there again if another instance is to tell it, and stays until
// that has.
func TestSummaryNotDelivered(t *testing.T) {
	var o outbox
	for n := range MaxApart {
		o.add(noon, down(fmt.Sprint(n)))
	}
	o.texts(noon)
	reported := down("told")
	for _, a := range []fleet.Alert{reported, down("n"), {Type: fleet.RelayUp, Node: "n", At: noon}} {
		o.add(noon, a)
	}
	m, _ := o.next(noon)
	if m.Type != fleet.AlertsMore || len(m.of) != 3 {
		t.Fatalf("%s for %d alerts", m.Type, len(m.of))
	}
	o.add(noon, down("later"))
	o.again(m)
	o.forget(noon)
	o.withdraw([]fleet.Alert{reported})
	if got := o.texts(noon.Add(time.Minute)); !slices.Equal(got, []string{"relay.down node n 0 1", "relay.down node later 0 1", "relay.up node n 0 1"}) {
		t.Errorf("there is %q", got)
	}
}

func TestSummary(t *testing.T) {
	var o outbox
	for _, a := range region(5) {
		o.add(noon, a)
	}
	m := sumUp(noon, o.waiting)
	if want := "region.down east; relay.down origin, edge0, edge1 and 3 more; relay.up other"; m.Reason != want || m.Count != 8 {
		t.Errorf("%d: %s, want %s", m.Count, m.Reason, want)
	}
	text, err := encode(Discord, m.Alert)
	if want := "🟠 **alerts.more** 8: region.down east; relay"; err != nil || !strings.Contains(string(text), want) {
		t.Errorf("%s, %v, want %s", text, err, want)
	}
	var other outbox
	for _, a := range region(5) {
		a.At = a.At.Add(time.Second)
		other.add(noon.Add(time.Second), a)
	}
	if again := sumUp(noon.Add(time.Second), other.waiting); again.id != m.id {
		t.Error("another instance gives the same alerts another id")
	}
	if fewer := sumUp(noon, o.waiting[1:]); fewer.id == m.id {
		t.Error("other alerts have the same id")
	}
}

// TestOvertaking: what weighs more does not overtake what was said before of the same relay.
func TestOvertaking(t *testing.T) {
	var o outbox
	at := func(kind fleet.AlertType) fleet.Alert { return fleet.Alert{Type: kind, Node: "n", At: noon} }
	for _, kind := range []fleet.AlertType{fleet.RelayDown, fleet.RelayUp, fleet.RelayDown} {
		o.add(noon, at(kind))
	}
	if got := o.texts(noon); !slices.Equal(got, []string{"relay.down node n 0 1", "relay.down node n 2 2"}) {
		t.Errorf("down, up, down is told as %q", got)
	}
}

// TestOverflow: the least is dropped.
func TestOverflow(t *testing.T) {
	testtool.Slow(t)
	c, err := New(Config{URL: "https://hooks.example/", Format: JSON})
	if err != nil {
		t.Fatal(err)
	}
	c.SendAll(region(MaxQueue))
	if first, last := c.out.waiting[0], c.out.waiting[MaxQueue-1]; first.Region != "east" || last.Node != fmt.Sprint("edge", MaxQueue-3) || c.Counts().Dropped != 3 {
		t.Errorf("from %s to %s after %d drops", first.Subject(), last.Subject(), c.Counts().Dropped)
	}
}

// The lead moves on while the webhook is down for hours, and comes back.
func TestAlertsOutlastALongOutage(t *testing.T) {
	var deposed, mended atomic.Bool
	receive(t, Config{Format: JSON, Leads: func() bool { return !deposed.Load() }}, func(w http.ResponseWriter, _ *http.Request) {
		if !mended.Load() {
			w.WriteHeader(http.StatusForbidden)
		}
	}, func(c *Channel) {
		c.SendAll([]fleet.Alert{down("a"), down("b")})
		time.Sleep(time.Hour)
		deposed.Store(true)
		time.Sleep(time.Hour)
		mended.Store(true) // first, or an attempt between the two would fail, and the next come five minutes later
		deposed.Store(false)
		time.Sleep(time.Minute)
		if got := c.Counts(); got.Sent != 2 || got.Dropped != 0 {
			t.Errorf("counts %+v, want both sent", got)
		}
	})
}

// TestFollowers: an instance without the lead keeps its alerts. When it has to go on it sends
// what the one before has not.
func TestFollowers(t *testing.T) {
	var leads atomic.Bool
	var got []string
	receive(t, Config{Format: JSON, Leads: leads.Load}, func(_ http.ResponseWriter, r *http.Request) {
		got = append(got, r.Header.Get("Webhook-Id"))
	}, func(c *Channel) {
		expired, reported, mine := down("a"), down("b"), down("c")
		c.Send(expired)
		time.Sleep(Patience)
		c.SendAll([]fleet.Alert{reported, mine})
		time.Sleep(Patience / 2)
		synctest.Wait()
		if len(got) > 0 || !c.Waits() {
			t.Errorf("without the lead %v is sent", got)
		}
		reported.At = reported.At.Add(2 * time.Second) // as the other noticed it
		c.MarkDelivered([]fleet.Alert{reported})
		leads.Store(true)
		time.Sleep(time.Minute)
		synctest.Wait()
		if !slices.Equal(got, []string{mine.ID()}) || c.Waits() {
			t.Errorf("%v is sent, want %s", got, mine.ID())
		}
	})
}

// TestYield: who does not reach the webhook lets another one try within half a minute, also where
// nothing refuses him, and goes on if there is none.
func TestYield(t *testing.T) {
	var leads atomic.Bool
	var yields atomic.Int32
	leads.Store(true)
	yield := func() { leads.Store(false); yields.Add(1) }
	receive(t, Config{Format: JSON, Leads: leads.Load, Yield: yield}, func(http.ResponseWriter, *http.Request) {}, func(c *Channel) {
		var reached atomic.Bool
		transport := c.client.Transport.(*http.Transport)
		dial := transport.DialContext
		transport.DialContext = func(ctx context.Context, network, addr string) (net.Conn, error) {
			if !reached.Load() {
				<-ctx.Done()
				return nil, ctx.Err()
			}
			return dial(ctx, network, addr)
		}
		c.Send(down("a"))
		time.Sleep(30 * time.Second)
		if leads.Load() || !c.Waits() {
			t.Fatalf("leads: %v; the alert waits: %v", leads.Load(), c.Waits())
		}
		leads.Store(true)
		time.Sleep(time.Minute)
		if !leads.Load() || yields.Load() != 1 {
			t.Errorf("yielded %d times within two minutes", yields.Load())
		}
		reached.Store(true)
		time.Sleep(time.Minute)
		if got := c.Counts(); got.Sent != 1 || c.Waits() {
			t.Errorf("%+v; an alert waits: %v", got, c.Waits())
		}
	})
}

// TestLeadLost: who was frozen while it tried leaves the alert to the one that leads now.
func TestLeadLost(t *testing.T) {
	var leads atomic.Bool
	leads.Store(true)
	calls := 0
	receive(t, Config{Format: JSON, Leads: leads.Load}, func(w http.ResponseWriter, _ *http.Request) {
		calls++
		leads.Store(false)
		w.WriteHeader(http.StatusBadGateway)
	}, func(c *Channel) {
		c.Send(down("a"))
		time.Sleep(time.Minute)
		synctest.Wait()
		if calls != 1 || !c.Waits() || c.Counts().Dropped != 0 {
			t.Errorf("%d calls, %+v; the alert waits: %v", calls, c.Counts(), c.Waits())
		}
	})
}

// TestLargeFleet: what one alert more costs does not grow with those that wait. An instance without the lead looks every second
// which were told, and beats wait for that.
func TestLargeFleet(t *testing.T) {
	const relays = 500
	id := strings.Repeat("x", 63) // too long for the stack, or nothing would be counted
	var o outbox
	for n := range relays {
		o.add(noon, down(fmt.Sprint("waiting", n, id)))
	}
	reported := make([]fleet.Alert, relays)
	for n := range reported {
		reported[n] = down(fmt.Sprint("told", n, id))
	}
	if n := testing.AllocsPerRun(1, func() { o.withdraw(reported) }); n > 20*relays {
		t.Errorf("%v allocations to compare %d alerts with %d", n, relays, relays)
	}
	another := down("another" + id)
	if n := testing.AllocsPerRun(1, func() { o.add(noon, another) }); n > 20 {
		t.Errorf("%v allocations to add an alert to %d", n, relays)
	}
}
