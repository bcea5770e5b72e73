package client_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
)

// site is two relays that know nothing of each other, 20 ms from their clients.
type site struct {
	t        *testing.T
	net      *simlink.Network
	tls      *tls.Config
	versions protocol.Versions
	relays   [2]*siteRelay
	sockets  atomic.Int32
	ctx      context.Context // of clients
	clients  sync.WaitGroup
}

type siteRelay struct {
	url    string
	host   *simlink.Host
	up     atomic.Pointer[siteRun] // nil = it is stopped
	refuse atomic.Bool
}

// siteRun is a relay from its start to its stop.
type siteRun struct {
	origin   *moq.Origin
	counters session.Counters
	sessions sync.Map // of session.Engine
}

func inSite(t *testing.T, versions protocol.Versions, f func(t *testing.T, s *site)) {
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(20 * time.Second) }) // closed connections need time to end
		s := &site{t: t, net: simlink.New(t, 1), versions: versions, ctx: t.Context()}
		s.tls = &tls.Config{Certificates: []tls.Certificate{testcert.NewCA(t, "ca").Server(t, "localhost").TLS}}
		for i := range s.relays {
			s.relays[i] = s.listen(fmt.Sprintf("10.0.0.%d:443", i+1))
		}
		t.Cleanup(s.clients.Wait)
		f(t, s)
	})
}

func (s *site) listen(addr string) *siteRelay {
	r := &siteRelay{url: "moqt://" + addr + "/", host: s.net.Host(addr, simlink.Line{Delay: 20 * time.Millisecond})}
	r.start()
	l, err := transport.Listen(r.host, transport.ListenConfig{ALPNs: s.versions.ALPNs(), TLS: s.tls})
	if err != nil {
		s.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var serving sync.WaitGroup
	serving.Go(func() {
		_ = l.Serve(ctx, func(ctx context.Context, in *transport.Incoming) {
			run := r.up.Load()
			if r.refuse.Load() {
				in.Conn.Close(session.CodeUnauthorized, "")
				return
			} else if run == nil {
				in.Conn.Close(session.CodeNoError, "")
				return
			}
			cfg := session.Config{Server: true, Setup: lite.Setup{Hop: run.origin.ID(), Details: true}, Counters: &run.counters}
			e, err := session.Open(ctx, in.Conn, in.ALPN, s.versions, cfg)
			if err != nil {
				return
			}
			run.sessions.Store(e, nil)
			defer run.sessions.Delete(e)
			serving.Go(func() { session.Keep(in.Conn.Context(), run.origin) })
			_ = e.Run(ctx, session.Access{Origin: run.origin})
		})
	})
	s.t.Cleanup(func() { cancel(); serving.Wait() })
	return r
}

func (r *siteRelay) start() {
	run := &siteRun{origin: moq.NewOrigin(session.RandomID(), moq.NewCache(0))}
	run.origin.MonitorLinks()
	r.up.Store(run)
}

func (r *siteRelay) stop() {
	for e := range r.up.Swap(nil).sessions.Range {
		e.(session.Engine).Close(session.CodeNoError, "")
	}
}

func (r *siteRelay) sessions() (n int) {
	for range r.up.Load().sessions.Range {
		n++
	}
	return n
}

// options are those of a client that knows both relays, after the first.
func (s *site) options(o client.Options) *client.Options {
	o.Relays = []string{s.relays[1].url}
	return o.Over(transport.DialConfig{
		TLS: &tls.Config{InsecureSkipVerify: true}, WebSocketDelay: -1,
		Listen: func(string) (net.PacketConn, error) {
			return s.net.Host(fmt.Sprintf("10.0.1.1:%d", s.sockets.Add(1)), simlink.Line{}), nil
		},
	})
}

const frameTime, groupFrames = time.Second / 30, 45

// broadcast publishes frames that hold its tag and their number. stop ends it cleanly.
func (s *site) broadcast(ctx context.Context, tag string, cost uint64) (stop func()) {
	p, err := client.Publish(ctx, s.relays[0].url, "live", s.options(client.Options{Cost: cost}))
	if err != nil {
		s.t.Fatal(err)
	}
	track := p.Track("v")
	ctx, stop = context.WithCancel(ctx)
	s.clients.Go(func() {
		defer p.Close()
		var g *client.Group
		n := 0
		for range timing.Ticks(ctx, frameTime) {
			if n%groupFrames == 0 {
				if g, err = track.Group(); err != nil {
					return
				}
			}
			fmt.Fprintln(g, tag, n, time.Now().UnixNano())
			if n++; n%groupFrames == 0 {
				g.Close()
			}
		}
		if g != nil {
			g.Close()
		}
	})
	return stop
}

// seen is a frame at a viewer.
type seen struct {
	tag      string
	n        int
	sent, at time.Time
}

type audience struct {
	mu     sync.Mutex
	frames []seen
	ended  time.Time
	err    error
}

func (s *site) watch(opts *client.Options) *audience {
	a := new(audience)
	s.clients.Go(func() {
		for f, err := range client.Subscribe(s.ctx, s.relays[0].url, "live", "v", opts) {
			got, sent := seen{at: time.Now()}, int64(0)
			a.mu.Lock()
			if a.err = err; err == nil {
				_, a.err = fmt.Sscan(string(f.Payload), &got.tag, &got.n, &sent)
				got.sent = time.Unix(0, sent)
				a.frames = append(a.frames, got)
			}
			a.mu.Unlock()
		}
		a.mu.Lock()
		defer a.mu.Unlock()
		a.ended = time.Now()
	})
	return a
}

// check wants frames until now, without a longer gap, and each of a publisher once and in order.
func (a *audience) check(t *testing.T, gap time.Duration) []seen {
	t.Helper()
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.err != nil || len(a.frames) == 0 || time.Since(a.frames[len(a.frames)-1].sent) > 200*time.Millisecond {
		t.Fatalf("the viewer is not live: %d frames, error %v", len(a.frames), a.err)
	}
	for i, f := range a.frames[1:] {
		before := a.frames[i]
		if f.tag == before.tag && f.n != before.n+1 {
			t.Errorf("frame %d follows %d", f.n, before.n)
		}
		if took := f.at.Sub(before.at); took > gap {
			t.Errorf("%v without a frame, want at most %v", took, gap)
		}
	}
	return a.frames
}

// A viewer whose relay fails goes on at the other one, where the publisher is connected, too.
func TestViewerChangesRelay(t *testing.T) {
	faults := map[string]func(s *site){
		"killed": func(s *site) { s.relays[0].host.Cut() },
		"asks to leave": func(s *site) {
			for e := range s.relays[0].up.Load().sessions.Range {
				_ = e.(session.Engine).Goaway(s.ctx, "")
			}
		},
		"restarted in turn": func(s *site) {
			for _, r := range []*siteRelay{s.relays[0], s.relays[1], s.relays[0]} {
				r.stop()
				time.Sleep(time.Second)
				r.start()
				time.Sleep(2300 * time.Millisecond)
			}
		},
	}
	for name, fault := range faults {
		for variant, versions := range map[string]protocol.Versions{"newest": protocol.Finished, "lite-05": {Lite: []lite.Version{lite.V05}}} {
			t.Run(name+"/"+variant, func(t *testing.T) {
				if variant != "newest" {
					testtool.SlowWithRace(t)
				}
				inSite(t, versions, func(t *testing.T, s *site) {
					s.broadcast(s.ctx, "main", 0)
					a := s.watch(s.options(client.Options{}))
					time.Sleep(4 * time.Second)
					if r := s.relays[1]; r.sessions() != 1 || r.up.Load().counters.Ingress.Frames.Load() > 0 {
						t.Errorf("the second relay has %d sessions, want the publisher's, without frames", r.sessions())
					}
					fault(s)
					time.Sleep(4 * time.Second)
					a.check(t, 1500*time.Millisecond)
					if n := s.relays[1].sessions(); n != 2 {
						t.Errorf("the second relay has %d sessions, want the viewer's, too", n)
					}
				})
			})
		}
	}
}

// With one relay a viewer keeps its place, too, also where the protocol does not say who publishes.
func TestViewerKeepsPlace(t *testing.T) {
	testtool.SlowWithRace(t)
	for _, v := range []lite.Version{lite.V03, lite.V06} {
		for _, unordered := range []bool{false, true} {
			t.Run(fmt.Sprint(v, " unordered=", unordered), func(t *testing.T) {
				inSite(t, protocol.Versions{Lite: []lite.Version{v}}, func(t *testing.T, s *site) {
					s.broadcast(s.ctx, "main", 0)
					opts := s.options(client.Options{Unordered: unordered})
					opts.Relays = nil
					a := s.watch(opts)
					time.Sleep(7 * time.Second)
					s.relays[0].stop()
					s.relays[0].start()
					time.Sleep(3 * time.Second)
					a.mu.Lock()
					defer a.mu.Unlock()
					times := make([]int, 290)
					for _, f := range a.frames {
						if f.n < len(times) {
							times[f.n]++
						}
					}
					for n := a.frames[0].n; n < len(times); n++ {
						if times[n] != 1 {
							t.Fatalf("frame %d came %d times", n, times[n])
						}
					}
				})
			})
		}
	}
}

// Neither a publisher that pauses nor a first relay that is dead or refuses keeps a viewer from its relay.
func TestViewerStays(t *testing.T) {
	testtool.SlowWithRace(t)
	for name, fault := range map[string]func(*siteRelay){
		"dead": func(r *siteRelay) { r.host.Cut() }, "refuses": func(r *siteRelay) { r.refuse.Store(true) },
	} {
		t.Run(name, func(t *testing.T) {
			inSite(t, protocol.Finished, func(t *testing.T, s *site) {
				fault(s.relays[0])
				p, err := client.Publish(s.ctx, s.relays[0].url, "live", s.options(client.Options{}))
				if err != nil {
					t.Fatal(err)
				}
				track := p.Track("v")
				a := s.watch(s.options(client.Options{}))
				if err := track.Wanted(within(t, 1500*time.Millisecond)); err != nil {
					t.Fatal(err)
				}
				for n := range 2 {
					time.Sleep(time.Duration(n) * time.Minute)
					fmt.Fprintln(track, "main", n, time.Now().UnixNano())
				}
				time.Sleep(100 * time.Millisecond)
				a.check(t, 2*time.Minute)
				if n := s.relays[1].up.Load().counters.Egress.SubscriptionsOpened.Load(); n != 1 {
					t.Errorf("%d subscriptions, want one", n)
				}
				if err := p.Close(); err != nil {
					t.Errorf("close: %v", err)
				}
			})
		})
	}
}

// A relay that answers but lacks the broadcast does not keep a viewer from one that has it.
func TestViewerLooksForItsBroadcast(t *testing.T) {
	for _, waited := range []time.Duration{0, time.Minute} {
		inSite(t, protocol.Finished, func(t *testing.T, s *site) {
			s.watch(s.options(client.Options{}))
			time.Sleep(waited)
			p, err := client.Publish(s.ctx, s.relays[1].url, "live", s.only(client.Options{}))
			if err != nil {
				t.Fatal(err)
			}
			if err := p.Track("v").Wanted(within(t, min(2*time.Second+waited, 9*time.Second))); err != nil {
				t.Errorf("after %v without the broadcast: %v", waited, err)
			}
			if err := p.Close(); err != nil {
				t.Errorf("close: %v", err)
			}
		})
	}
}

// only is options for a client that knows one relay.
func (s *site) only(o client.Options) *client.Options {
	opts := s.options(o)
	opts.Relays = nil
	return opts
}

func TestAllRelaysRefuse(t *testing.T) {
	inSite(t, protocol.Finished, func(t *testing.T, s *site) {
		for _, r := range s.relays {
			r.refuse.Store(true)
		}
		a := s.watch(s.options(client.Options{}))
		time.Sleep(5 * time.Second)
		s.clients.Wait()
		if !client.Refused(a.err) {
			t.Errorf("the viewer ends with %v", a.err)
		}
		p, err := client.Publish(s.ctx, s.relays[0].url, "live", s.options(client.Options{}))
		if err == nil {
			err = p.Track("v").Wanted(within(t, 5*time.Second))
			_ = p.Close() // it has failed
		}
		if !client.Refused(err) {
			t.Errorf("the publisher ends with %v", err)
		}
	})
}

// A relay that has not heard of a publisher's key yet gets the broadcast later.
func TestPublisherAsksAgain(t *testing.T) {
	inSite(t, protocol.Finished, func(t *testing.T, s *site) {
		s.relays[1].refuse.Store(true)
		s.broadcast(s.ctx, "main", 0)
		time.Sleep(2 * time.Second)
		s.relays[1].refuse.Store(false)
		time.Sleep(2 * time.Second)
		if s.relays[1].up.Load().origin.Len() != 1 {
			t.Error("the second relay lacks the broadcast")
		}
	})
}

// A standby whose numbers are above or below those of the publisher is joined at its newest group.
func TestViewerFollowsStandby(t *testing.T) {
	testtool.SlowWithRace(t)
	for _, clean := range []bool{true, false} {
		for _, order := range [][]string{{"main", "standby"}, {"standby", "main"}} {
			t.Run(fmt.Sprintf("clean=%v/%s first", clean, order[0]), func(t *testing.T) {
				inSite(t, protocol.Finished, func(t *testing.T, s *site) {
					ctx, end := context.WithCancel(s.ctx)
					defer end()
					for _, tag := range order {
						if tag == "standby" {
							s.broadcast(s.ctx, tag, 1000)
						} else if stop := s.broadcast(ctx, tag, 0); clean {
							end = stop
						}
						time.Sleep(7 * time.Second)
					}
					a := s.watch(s.options(client.Options{}))
					time.Sleep(2 * time.Second)
					ended := time.Now()
					end()
					time.Sleep(4 * time.Second)
					frames := a.check(t, 2*time.Second)
					if first, last := frames[0].tag, frames[len(frames)-1].tag; first != "main" || last != "standby" {
						t.Fatalf("frames of %s, then of %s", first, last)
					}
					for _, f := range frames {
						if f.tag == "standby" && ended.Sub(f.sent) > groupFrames*frameTime {
							t.Fatalf("frame %d of the standby is from %v before the end", f.n, ended.Sub(f.sent))
						}
					}
				})
			})
		}
	}
}

func TestEndWithoutStandby(t *testing.T) {
	inSite(t, protocol.Finished, func(t *testing.T, s *site) {
		stop := s.broadcast(s.ctx, "main", 0)
		a := s.watch(s.options(client.Options{}))
		time.Sleep(2 * time.Second)
		stopped := time.Now()
		stop()
		s.clients.Wait()
		if took := a.ended.Sub(stopped); a.err != nil || took > 500*time.Millisecond {
			t.Errorf("the viewer ends after %v with %v", took, a.err)
		}
	})
}

// One refusal does not cost a viewer that relay: it is asked again when the other one fails or refuses.
func TestViewerAsksAgain(t *testing.T) {
	for _, otherRefuses := range []bool{false, true} {
		inSite(t, protocol.Finished, func(t *testing.T, s *site) {
			s.broadcast(s.ctx, "main", 0)
			time.Sleep(time.Second)
			s.relays[0].refuse.Store(true)
			a := s.watch(s.options(client.Options{}))
			time.Sleep(5 * time.Second)
			s.relays[0].refuse.Store(false)
			s.relays[1].refuse.Store(otherRefuses)
			s.relays[1].stop()
			time.Sleep(5 * time.Second)
			a.check(t, time.Second)
		})
	}
}

// Asking a relay again that still refuses does not cost a viewer the session that it has.
func TestRefusalKeepsTheOtherSession(t *testing.T) {
	inSite(t, protocol.Finished, func(t *testing.T, s *site) {
		s.relays[0].refuse.Store(true)
		s.watch(s.options(client.Options{})) // nobody publishes, so it keeps looking
		sessions := make(map[any]bool)
		for range 600 {
			time.Sleep(100 * time.Millisecond)
			for e := range s.relays[1].up.Load().sessions.Range {
				sessions[e] = true
			}
		}
		if len(sessions) != 1 {
			t.Errorf("%d sessions at the relay that accepts, want 1", len(sessions))
		}
	})
}
