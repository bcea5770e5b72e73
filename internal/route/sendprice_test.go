package route

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// senders is a full mesh in which the sender sets the price: each relay's entry is what others pay to pull from it.
// The publisher is at the first relay.
type senders []uint64

// links returns the links in the form of parseLink.
func (s senders) links() (links []string) {
	for b := range s {
		for a := range b {
			links = append(links, fmt.Sprintf("%d-%d:%d/%d", a, b, s[b], s[a]))
		}
	}
	return links
}

// paid returns what all pulls of a name cost at the senders' prices, whatever the relays were told.
func (s senders) paid(m *mesh, name string) (sum uint64) {
	for _, n := range m.nodes {
		if from := n.upstream(name, 0); from != nil {
			sum += s[from.at]
		}
	}
	return sum
}

// cheapestTree returns the least that it costs to reach the viewers, by the algorithm of Dreyfus and Wagner.
func (s senders) cheapestTree(viewers []int) uint64 {
	// cost[set][v] is that of the cheapest tree from relay v to a set of viewers.
	cost := make([][]uint64, 1<<len(viewers))
	for set := 1; set < len(cost); set++ {
		cost[set] = slices.Repeat([]uint64{math.MaxUint32}, len(s))
		for v := range s {
			if i := slices.Index(viewers, v); i >= 0 && set == 1<<i {
				cost[set][v] = 0
			}
			for part := (set - 1) & set; part > 0; part = (part - 1) & set {
				cost[set][v] = min(cost[set][v], cost[part][v]+cost[set^part][v])
			}
		}
		best := slices.Min(cost[set]) // a relay pays the same to reach any other, so one link is enough
		for v := range s {
			cost[set][v] = min(cost[set][v], s[v]+best)
		}
	}
	return cost[len(cost)-1][0]
}

// Twelve regions send for 2 to 15, and the publisher is in the most expensive one.
func TestCheapestSenderFetches(t *testing.T) {
	testtool.Slow(t)
	var sum, worst float64
	meshes := max(meshCount()/4, 50)
	for seed := range uint64(meshes) {
		rng := rand.New(rand.NewPCG(seed, 17))
		s := senders{15}
		for range 11 {
			s = append(s, 2+rng.Uint64N(14))
		}
		c := crowd{relays: len(s), links: s.links(), publishers: map[int]uint64{0: 0}, ranks: rng.Perm(len(s))}
		cheapestViewed := s[0]
		for _, i := range rng.Perm(11)[:3+rng.IntN(6)] {
			c.viewers = append(c.viewers, 1+i)
			cheapestViewed = min(cheapestViewed, s[1+i])
		}
		m := c.build(seed)
		m.settles(t, int(seed))
		paid := s.paid(m, "cam")
		// One copy leaves the publisher's region. It can go to a relay without viewers, which all others then share.
		if want := s[0] + uint64(len(c.viewers))*cheapestViewed; paid > want {
			t.Errorf("seed %d: prices %v, viewers at %v: the mesh pays %d, want at most %d", seed, s, c.viewers, paid, want)
		}
		ratio := float64(paid) / float64(s.cheapestTree(c.viewers))
		sum, worst = sum+ratio, max(worst, ratio)
	}
	mean := sum / float64(meshes)
	t.Logf("cost over the cheapest tree: %.2f on average, %.2f at worst", mean, worst)
	if mean > 1.2 {
		t.Error("want at most 1.2 on average")
	}
}

// Eight regions send for 9, and a relay without viewers for less. As the manual advises, each link into that hub is priced
// lower by what the hub sends for.
func TestHubCarriesForAll(t *testing.T) {
	const hub = 8
	viewers := []int{1, 2, 3, 4, 5, 6, 7}
	for _, hubPrice := range []uint64{0, 1} {
		t.Run(fmt.Sprint("sends for ", hubPrice), func(t *testing.T) {
			s := append(slices.Repeat(senders{9}, hub), hubPrice)
			links := s[:hub].links()
			for region := range hub {
				links = append(links, fmt.Sprintf("%d-%d:%d/%d", region, hub, hubPrice, s[region]-hubPrice))
			}
			for seed := range uint64(20) {
				ranks := rand.New(rand.NewPCG(seed, 19)).Perm(len(s))
				m := crowd{relays: len(s), links: links, publishers: map[int]uint64{0: 0}, viewers: viewers, ranks: ranks}.build(seed)
				m.settles(t, int(seed))
				if paid, least := s.paid(m, "cam"), s.cheapestTree(viewers); paid != least {
					t.Fatalf("seed %d: the mesh pays %d, the cheapest tree costs %d", seed, paid, least)
				}
			}
		})
	}
}

// With symmetric prices, the shorter of two equal routes wins, although the other has the cheaper last link.
func TestSymmetricPricesMakeNoHub(t *testing.T) {
	forNames(t, 3, []string{"0-1:8", "1-2:1", "0-2:9"}, func(m *mesh, name string) error {
		m.nodes[0].publish(name, 9, 0)
		m.watchAt(name, 2)
		if from := m.nodes[2].upstream(name, 0); from.at != 0 {
			return fmt.Errorf("pulls from relay %d", from.at)
		}
		return nil
	})
}

// fetchers returns the relays that pull a name from the first one.
func (m *mesh) fetchers(name string) (list []int) {
	for _, n := range m.nodes {
		if n.upstream(name, 0) == m.nodes[0] {
			list = append(list, n.at)
		}
	}
	return list
}

func TestFetchFollowsTheSendPrice(t *testing.T) {
	forNames(t, 3, senders{15, 2, 5}.links(), func(m *mesh, name string) error {
		m.nodes[0].publish(name, 9, 0)
		m.watchAt(name, 2, 1)
		if got := m.fetchers(name); !slices.Equal(got, []int{1}) {
			return fmt.Errorf("relays %v fetch, want 1", got)
		}
		m.reprice(m.links[0], 0, PriceOf(8))
		m.reprice(m.links[2], 1, PriceOf(8))
		m.run(10 * time.Second)
		if got := m.fetchers(name); !slices.Equal(got, []int{2}) {
			return fmt.Errorf("after relay 1 has raised its price, relays %v fetch, want 2", got)
		}
		return nil
	})
}

// Neither a new price that one end learns before the other, nor a deterrent price, changes which sibling fetches.
func TestSiblingsIgnoreOtherLinks(t *testing.T) {
	changes := map[string]func(m *mesh, l *simLink){
		"new price": func(m *mesh, l *simLink) {
			m.reprice(l, 0, PriceOf(30))
			m.run(time.Second)
			m.reprice(l, 1, PriceOf(30))
		},
		"deterrent": func(m *mesh, l *simLink) { m.reprice(l, 0, PriceOf(1020)) },
	}
	for what, change := range changes {
		t.Run(what, func(t *testing.T) {
			forNames(t, 4, []string{"1-3:20", "0-3:20", "0-1:10", "0-2:10", "1-2:1"}, func(m *mesh, name string) error {
				m.nodes[0].publish(name, 9, 0)
				m.watchAt(name, 1, 2)
				moves := m.moves
				change(m, m.links[0])
				m.run(time.Minute)
				if m.moves != moves {
					return fmt.Errorf("%d moves", m.moves-moves)
				}
				return nil
			})
		})
	}
}

// A relay of 0.4.0 orders by hash alone. If its sibling went by its send price, each could take itself for the lower one.
func TestOlderSiblingSharesOneFetch(t *testing.T) {
	forNames(t, 3, senders{15, 2, 5}.links(), func(m *mesh, name string) error {
		m.nodes[2].older = true
		m.nodes[0].publish(name, 9, 0)
		m.watchAt(name, 1, 2)
		if got := m.fetchers(name); len(got) != 1 {
			return fmt.Errorf("relays %v fetch, want one", got)
		}
		return nil
	})
}

// What a client says about prices changes nothing that the relay announces for other names.
func TestClientsSetNoSendPrice(t *testing.T) {
	for _, trusted := range []bool{true, false} {
		m := relays(1)
		n, peer := m.nodes[0], nextPeer()
		n.publish("cam", 9, 0)
		n.took(n.d.SetLink(m.now, peer, Link{ID: 7, Trusted: trusted, Own: PriceOf(5)}))
		changes, _ := n.d.Learn(m.now, peer, "mic", Route{Hops: []uint64{8, 7}, Metrics: &Metrics{Pays: PriceOf(3)}})
		n.took(changes)
		m.run(time.Minute)
		var want Price
		if trusted {
			want = PriceOf(3)
		}
		if c, _ := n.d.Offer("cam", Reader{ID: 6, Metrics: true}); c.Metrics.SendPrice != want {
			t.Errorf("trusted = %v: the send price is %v, want %v", trusted, c.Metrics.SendPrice, want)
		}
	}
}
