package relay

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/observe"
	"github.com/moqmesh/moqmesh/internal/quicbuild"
	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/token"
)

const (
	measuredStream = "st_0123456789abcdef"
	// cameraRate is in bytes a second.
	cameraRate = 60_000
)

var goodLine = simlink.Line{Delay: 40 * time.Millisecond, Jitter: 2 * time.Millisecond}

// dossier has all series that an agent has collected.
type dossier struct {
	mu     sync.Mutex
	series []evidence.Series
}

// collect asks for evidence until that fails or the test ends.
func collect(t *testing.T, ask func(context.Context, evidence.BatchRequest) (evidence.Batch, error)) *dossier {
	d := new(dossier)
	var asking sync.WaitGroup
	t.Cleanup(asking.Wait)
	asking.Go(func() {
		for received := uint64(0); t.Context().Err() == nil; {
			batch, err := ask(t.Context(), evidence.BatchRequest{Received: received})
			if err != nil {
				return
			}
			received = batch.Number
			d.add(batch.Series)
		}
	})
	return d
}

func (d *dossier) add(parts []evidence.Series) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, part := range parts {
		i := slices.IndexFunc(d.series, func(s evidence.Series) bool { return s.ID == part.ID })
		if i < 0 {
			i, d.series = len(d.series), append(d.series, evidence.Series{})
		}
		d.series[i].Extend(part)
	}
}

// all returns the series of a path or a subject.
func (d *dossier) all(name string) (found []evidence.Series) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, s := range d.series {
		if s.Path == name || s.Subject == name {
			s.Samples = slices.Clone(s.Samples) // add changes the last one
			found = append(found, s)
		}
	}
	return found
}

func (d *dossier) one(t *testing.T, name string) (evidence.Series, evidence.Sample) {
	t.Helper()
	all := d.all(name)
	if len(all) != 1 {
		t.Fatalf("series of %s: %+v, want one", name, all)
	}
	return all[0], all[0].Total()
}

// camera sends 25 frames a second in groups of two seconds, each with a large key frame.
type camera struct {
	w      *moq.TrackWriter
	group  *moq.GroupWriter
	frames uint64
}

func (c *camera) send(t *testing.T, d time.Duration) {
	t.Helper()
	const frameTime, perGroup, keyFrame = 40 * time.Millisecond, 50, 10
	for range d / frameTime {
		size := 2 * cameraRate / (perGroup + keyFrame - 1)
		var err error
		if c.frames%perGroup == 0 {
			if c.group != nil {
				_ = c.group.Close() // it may have expired
			}
			c.group, err = c.w.Group(c.frames / perGroup)
			size *= keyFrame
		}
		if err == nil {
			err = c.group.WriteFrame(moq.Frame{Timestamp: 40 * c.frames, Payload: make([]byte, size)})
		}
		if err != nil {
			t.Fatal(err)
		}
		c.frames++
		time.Sleep(frameTime)
	}
}

// studio is a relay in a bubble with an agent, and a publisher of "cam".
type studio struct {
	*bubble
	*dossier
	key       *token.Key
	publisher *party
	uplink    *simlink.Host
	camera    camera
}

func inStudio(t *testing.T, test func(t *testing.T, s *studio)) {
	k, file := signer(t, "root")
	synctest.Test(t, func(t *testing.T) {
		s := &studio{bubble: inBubble(t, withKey(file), withVersions(lite.V06, lite.V07)), key: k}
		s.keepRoutes(t)
		t.Cleanup(func() { s.collector.Close(cancelled(t)) })
		s.dossier = collect(t, func(ctx context.Context, r evidence.BatchRequest) (evidence.Batch, error) {
			return s.collector.Evidence(ctx, r), nil
		})
		s.publisher, s.uplink = s.connect(t, ticket{publish: "**"}, lite.RolePublisher)
		s.camera.w = s.publisher.publish(t, "cam", "video")
		s.camera.send(t, time.Second)
		test(t, s)
	})
}

// connect opens a session from a network of its own.
func (s *studio) connect(t *testing.T, c ticket, role lite.Role, edits ...func(*client.Config)) (*party, *simlink.Host) {
	t.Helper()
	s.clients++
	h := s.net.Host(fmt.Sprintf("10.2.%d.1:1", s.clients), goodLine)
	return dial(t, "moqt://10.0.0.1/?jwt="+c.signedBy(t, s.key), append(edits, as(role), func(c *client.Config) {
		c.Dial.Listen = func(string) (net.PacketConn, error) { return h, nil }
	})...), h
}

func viewerTicket(subject string) ticket {
	return ticket{read: "**", holder: subject, id: tokenid.New(measuredStream, subject)}
}

func watchLive(t *testing.T, p *party, path string) *moq.Subscription {
	t.Helper()
	sub, err := p.await(t, path).Subscribe(moq.TrackKey{Name: "video"}, moq.SubscribeOptions{MaxAge: time.Second}, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(sub.Close)
	return sub
}

// viewer adds a viewer of "cam", and returns its line.
func (s *studio) viewer(t *testing.T, subject string) *simlink.Host {
	t.Helper()
	p, line := s.connect(t, viewerTicket(subject), lite.RoleSubscriber)
	watchLive(t, p, "cam")
	return line
}

// viewers adds several at once, since the camera stands still meanwhile.
func (s *studio) viewers(t *testing.T, subjects ...string) (lines []*simlink.Host) {
	t.Helper()
	var parties []*party
	for _, subject := range subjects {
		p, line := s.connect(t, viewerTicket(subject), lite.RoleSubscriber)
		p.await(t, "cam")
		parties, lines = append(parties, p), append(lines, line)
	}
	for _, p := range parties {
		watchLive(t, p, "cam")
	}
	return lines
}

// end ends all series, and waits until the agent has them.
func (s *studio) end(t *testing.T) {
	s.collector.Close(t.Context())
	synctest.Wait()
}

// troubled leaves out the CPU, since the test's own use counts against a simulated clock.
func troubled(s evidence.Sample) bool {
	s.Busy = 0
	return s.Troubled()
}

func TestEvidenceOfAHealthyBroadcast(t *testing.T) {
	inStudio(t, func(t *testing.T, s *studio) {
		ann, _ := s.connect(t, viewerTicket("ann"), lite.RoleSubscriber)
		bob, _ := s.connect(t, viewerTicket("bob"), lite.RoleSubscriber)
		stranger, _ := s.connect(t, ticket{read: "**", holder: "stranger", id: "own"}, lite.RoleSubscriber)
		s.connect(t, viewerTicket("idle"), lite.RoleSubscriber)
		watching := watchLive(t, ann, "cam")
		s.camera.send(t, 10800*time.Millisecond)
		watchLive(t, bob, "cam") // it begins with a whole group from the cache
		watchLive(t, stranger, "cam")
		s.camera.send(t, 5*time.Second)
		watching.Close()
		s.camera.send(t, 7*time.Second)
		watchLive(t, ann, "cam")
		s.camera.send(t, 7*time.Second)
		bob.leave()
		s.camera.w.Finish()
		time.Sleep(11 * time.Second)

		for _, name := range []string{"cam", "bob"} {
			if series, _ := s.one(t, name); !series.Ended {
				t.Errorf("the series of %s has not ended", name)
			}
		}
		s.end(t)
		for _, name := range []string{"cam", "ann", "bob"} {
			series, total := s.one(t, name)
			if slices.ContainsFunc(series.Samples, troubled) || total.Bytes < 19*cameraRate || total.MinRTTMs < 80 || series.Hop != fmt.Sprint(s.origin.ID()) {
				t.Errorf("%s: %+v", name, series)
			}
		}
		if series, total := s.one(t, "cam"); total.Upstream != evidence.Publisher || total.Frames < 28*25 || series.SeesNetwork == quicbuild.Unmodified() {
			t.Errorf("the broadcast: %+v", series)
		}
		if series, _ := s.one(t, "ann"); tokenid.Stream(series.Token) != measuredStream || series.Transport != "quic" || !series.SeesNetwork {
			t.Errorf("the viewer: %+v", series)
		}
		if left := slices.Concat(s.all("stranger"), s.all("idle")); len(left) > 0 {
			t.Errorf("sessions that should be left out: %+v", left)
		}
	})
}

var badLines = map[string]simlink.Line{
	"cut":    {Loss: 1},
	"deaf":   {Delay: goodLine.Delay, Deaf: true},
	"narrow": {Delay: goodLine.Delay, Rate: cameraRate / 2, Queue: 4000},
	"lossy":  {Delay: goodLine.Delay, Loss: 0.3},
}

func TestEvidenceOfAViewersLine(t *testing.T) {
	testtool.Slow(t)
	for name, line := range badLines {
		t.Run(name, func(t *testing.T) {
			inStudio(t, func(t *testing.T, s *studio) {
				lines := s.viewers(t, "ann", "bob")
				s.camera.send(t, 6*time.Second)
				lines[0].Set(line)
				s.camera.send(t, 8*time.Second)
				s.end(t)
				_, total := s.one(t, "ann")
				if name == "lossy" && !total.Lossy() || name != "lossy" && total.WaitedMs < 5000 {
					t.Errorf("the bad line: %+v", total)
				}
				for _, name := range []string{"cam", "bob"} {
					if _, total := s.one(t, name); troubled(total) {
						t.Errorf("%s: %+v", name, total)
					}
				}
			})
		})
	}
}

func TestEvidenceOfAnUplink(t *testing.T) {
	for name, line := range badLines {
		t.Run(name, func(t *testing.T) {
			inStudio(t, func(t *testing.T, s *studio) {
				s.viewer(t, "ann")
				s.camera.send(t, 6*time.Second)
				s.uplink.Set(line)
				s.camera.send(t, 8*time.Second)
				s.end(t)
				_, total := s.one(t, "cam")
				if !total.Impaired() && (name != "lossy" || !quicbuild.Unmodified()) || name != "lossy" && total.StalledMs < 2000 {
					t.Errorf("the broadcast: %+v", total)
				}
				if _, total := s.one(t, "ann"); total.Impaired() {
					t.Errorf("the viewer: %+v", total)
				}
			})
		})
	}
}

func TestEvidenceOfAPublisherThatStops(t *testing.T) {
	for _, end := range []string{evidence.Closed, evidence.Lost} {
		inStudio(t, func(t *testing.T, s *studio) {
			s.viewer(t, "ann")
			s.camera.send(t, 6*time.Second)
			if end == evidence.Lost {
				s.uplink.Cut()
			}
			time.Sleep(10 * time.Second) // which is the idle timeout
			s.publisher.leave()
			time.Sleep(12 * time.Second)
			series, total := s.one(t, "cam")
			if !series.Ended || total.StalledMs < 9000 || total.StalledMs > 11_000 || total.Switch != end || total.Impaired() != (end == evidence.Lost) {
				t.Errorf("%s: %+v", end, series)
			}
			s.end(t)
			if _, total := s.one(t, "ann"); troubled(total) {
				t.Errorf("%s, the viewer: %+v", end, total)
			}
		})
	}
}

func TestEvidenceAtAClientNamesItsRelay(t *testing.T) {
	inStudio(t, func(t *testing.T, s *studio) {
		p, line := s.connect(t, ticket{read: "**"}, lite.RoleSubscriber)
		arrivals := observe.WatchBroadcasts(p.Origin, evidence.HLS)
		watchLive(t, p, "cam")
		s.camera.send(t, 5*time.Second)
		if got := arrivals.Take(time.Now(), evidence.Load{}); len(got) != 1 || got[0].Total().Troubled() {
			t.Errorf("before the cut: %+v", got)
		}
		line.Cut()
		s.camera.send(t, 15*time.Second)
		got := arrivals.Stop(time.Now(), evidence.Load{})
		if len(got) != 1 {
			t.Fatalf("after the cut: %+v", got)
		}
		if total := got[0].Total(); total.StalledMs < 9000 || total.WaitedMs < 8000 || total.Upstream != fmt.Sprint(s.origin.ID()) || total.Switch != evidence.Lost {
			t.Errorf("after the cut: %+v", total)
		}
	})
}

func TestEvidenceOfARelaysOwnLink(t *testing.T) {
	inStudio(t, func(t *testing.T, s *studio) {
		lines := s.viewers(t, "a", "b", "c", "d", "e")
		s.camera.send(t, 6*time.Second)
		for _, line := range lines[1:] {
			line.Set(badLines["narrow"])
		}
		s.camera.send(t, 10*time.Second)
		s.end(t)
		if _, total := s.one(t, "cam"); total.Congested != 0.8 {
			t.Errorf("got %+v, want four of five networks congested", total.Load)
		}
	})
}

func TestEvidenceOfTranscodedRenditions(t *testing.T) {
	inStudio(t, func(t *testing.T, s *studio) {
		b := moq.NewBroadcast(s.cache, nil)
		w, err := b.Create("video", moq.TrackInfo{MaxAge: time.Second, Timescale: 1000})
		_, catalogErr := b.Create("catalog.json", moq.TrackInfo{})
		if err := errors.Join(err, catalogErr); err != nil {
			t.Fatal(err)
		}
		s.origin.Publish("cam/.transcode.hang", b)
		ann, _ := s.connect(t, viewerTicket("ann"), lite.RoleSubscriber, speaking(lite.V07))
		bob, _ := s.connect(t, viewerTicket("bob"), lite.RoleSubscriber, speaking(lite.V07))
		arrivals := observe.WatchBroadcasts(ann.Origin, evidence.HLS)
		watchLive(t, ann, "cam/.transcode.hang")
		subscribe(t, bob.await(t, "cam/.transcode.hang"), "catalog.json")
		(&camera{w: w}).send(t, 3*time.Second)
		s.end(t)
		for subject, want := range map[string]bool{"ann": true, "bob": false} {
			if _, total := s.one(t, subject); total.Transcoded != want {
				t.Errorf("%s: %+v", subject, total)
			}
		}
		if got := arrivals.Stop(time.Now(), evidence.Load{}); len(got) != 1 || got[0].Path != "cam" || !got[0].Total().Transcoded {
			t.Errorf("the renditions: %+v", got)
		}
	})
}

func TestEvidenceOutlastsARenewal(t *testing.T) {
	inStudio(t, func(t *testing.T, s *studio) {
		var issued int
		renew := func(context.Context, string) (string, error) {
			issued++
			c := viewerTicket("ann")
			c.id, c.life = c.id+fmt.Sprint(issued), shortLife
			return c.signedBy(t, s.key), nil
		}
		viewer := s.keep(t, []string{"moqt://10.0.0.1/"}, client.Config{Role: lite.RoleSubscriber, Renew: renew})
		watchLive(t, &party{Origin: viewer.Origin}, "cam")
		s.camera.send(t, 2*shortLife)
		s.end(t)
		if _, total := s.one(t, "ann"); troubled(total) || total.LengthMs() < 19_000 {
			t.Errorf("got %+v", total)
		}
	})
}

// This test takes the real admin port, and a WebSocket.
func TestRelayHandsOverItsLastEvidence(t *testing.T) {
	t.Parallel()
	scopes := newScopeFile(t)
	n := start(t, withAgent(t, scopes, ""))
	port := controlapi.Client{Base: &url.URL{Scheme: "http", Host: n.Addrs()["admin"].String()}, Key: adminKey, Transport: webClient.Transport}
	d := collect(t, func(ctx context.Context, r evidence.BatchRequest) (b evidence.Batch, err error) {
		err = port.PostJSON(ctx, evidence.BatchPath, r, &b, patience)
		return b, err
	})
	id := tokenid.New(measuredStream, "x")
	w := dial(t, n.url("moqt", "/tn_x"+scopes.query(t, "tn_x", "pub"))).publish(t, "cam", "video")
	watchLive(t, dial(t, n.url("ws", "/tn_x"+scopes.query(t, "tn_x", id))), "cam")
	for c := (camera{w: w}); len(d.all("seat of "+id)) == 0 || len(d.all("tn_x/cam")) == 0; c.send(t, 200*time.Millisecond) {
		if c.frames > 25*uint64(patience.Seconds()) {
			t.Fatal("no evidence")
		}
	}
	n.drain()
	<-n.over
	eventually(t, "the ends of both series", func() bool {
		broadcast, _ := d.one(t, "tn_x/cam")
		viewer, _ := d.one(t, "seat of "+id)
		return broadcast.Ended && viewer.Ended
	})
	if viewer, total := d.one(t, "seat of "+id); viewer.Transport != "websocket" || viewer.SeesNetwork || total.Bytes == 0 {
		t.Errorf("the viewer: %+v", viewer)
	}
}
