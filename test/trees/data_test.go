package trees

import (
	"encoding/csv"
	"encoding/json"
	"flag"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

var dataDir = flag.String("data", "", "folder with cloud-links.csv and cloudcast-cases.json, for the benchmarks")

// realCloud has the list prices and round trips of real regions, whose names begin with their provider and a colon.
type realCloud struct {
	cloud
	names []string
}

func readData(b *testing.B, name string) []byte {
	b.Helper()
	if *dataDir == "" {
		b.Fatal("this benchmark needs -data; see bench/README.md")
	}
	data, err := os.ReadFile(filepath.Join(*dataDir, name))
	if err != nil {
		b.Fatal(err)
	}
	return data
}

// readCloud reads rows of sender, receiver, price of a gigabyte and round trip in milliseconds, which may be empty.
func readCloud(b *testing.B) (c realCloud) {
	b.Helper()
	rows, err := csv.NewReader(strings.NewReader(string(readData(b, "cloud-links.csv")))).ReadAll()
	if err != nil || len(rows) < 2 || len(rows[0]) != 4 {
		b.Fatalf("cloud-links.csv: want a header and rows of four fields; error: %v", err)
	}
	number := func(s string) float64 {
		n, err := strconv.ParseFloat(s, 64)
		if err != nil && s != "" {
			b.Fatal("cloud-links.csv:", err)
		}
		return n
	}
	links := make(map[[2]string][]string)
	for _, row := range rows[1:] {
		links[[2]string{row[0], row[1]}], c.names = row[2:], append(c.names, row[0])
	}
	slices.Sort(c.names)
	c.names = slices.Compact(c.names)
	c.cloud = newCloud(len(c.names), func(from, to int) (float64, float64) {
		link := links[[2]string{c.names[from], c.names[to]}]
		if link == nil {
			b.Fatalf("cloud-links.csv has no row from %s to %s", c.names[from], c.names[to])
		}
		return number(link[0]), number(link[1])
	})
	return c
}

// draw returns random regions of a provider, "" = of any, between which all round trips are known.
func (c realCloud) draw(r *rand.Rand, provider string, regions int) cloud {
	for {
		var drawn []int
		for _, region := range r.Perm(len(c.names)) {
			unknown := func(other int) bool { return c.roundTripsMs[region][other] == 0 }
			if strings.HasPrefix(c.names[region], provider) && !slices.ContainsFunc(drawn, unknown) {
				drawn = append(drawn, region)
			}
			if len(drawn) == regions {
				return c.only(drawn)
			}
		}
	}
}

// eachFleet calls do with 200 fleets of 5 to 12 regions, and an audience for each.
func (c realCloud) eachFleet(provider string, do func(c cloud, audience []int)) {
	r := rand.New(rand.NewPCG(1, 0))
	for range 200 {
		fleet := c.draw(r, provider, 5+r.IntN(8))
		do(fleet, randomAudience(r, len(fleet.prices)))
	}
}

func eachProvider(b *testing.B, run func(b *testing.B, provider string)) {
	b.Helper()
	for _, name := range []string{"aws", "azure", "gcp", "mixed"} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				run(b, strings.TrimPrefix(name, "mixed"))
			}
		})
	}
}

// BenchmarkRandomFleets reports the cost of links over that of the cheapest tree, with a plan and without one.
func BenchmarkRandomFleets(b *testing.B) {
	data := readCloud(b)
	eachProvider(b, func(b *testing.B, provider string) {
		var planned, unplanned ratios
		lateMs := 0.0
		data.eachFleet(provider, func(c cloud, audience []int) {
			optimum, o := cheapestTree(c.prices, audience), c.route(b, noBudget, audience)
			planned.add(o.cost, optimum)
			unplanned.add(c.route(b, off, audience).cost, optimum)
			lateMs = max(lateMs, o.lateMs)
		})
		b.ReportMetric(planned.mean(), "mean")
		b.ReportMetric(planned.worst, "worst")
		b.ReportMetric(lateMs, "ms-late")
		b.ReportMetric(unplanned.mean(), "unplanned-mean")
	})
}

// BenchmarkWithinBudget reports the same with a budget. Costs are those of fleets of up to eight regions.
func BenchmarkWithinBudget(b *testing.B) {
	data := readCloud(b)
	eachProvider(b, func(b *testing.B, provider string) {
		var planned ratios
		lateMs := 0.0
		data.eachFleet(provider, func(c cloud, audience []int) {
			o := c.route(b, budgetOf(budgetMs), audience)
			lateMs = max(lateMs, o.lateMs)
			if len(c.prices) <= 8 {
				planned.add(o.cost, cheapestTreeWithin(c, audience, budgetMs))
			}
		})
		b.ReportMetric(planned.mean(), "mean")
		b.ReportMetric(planned.worst, "worst")
		b.ReportMetric(lateMs, "ms-late")
	})
}

// BenchmarkCurve reports the cost of links as a share of that without a plan, summed over all fleets, for several budgets.
func BenchmarkCurve(b *testing.B) {
	data := readCloud(b)
	eachProvider(b, func(b *testing.B, provider string) {
		sum := func(trees any) (cost float64) {
			data.eachFleet(provider, func(c cloud, audience []int) { cost += c.route(b, trees, audience).cost })
			return cost
		}
		unplanned := sum(off)
		for _, ms := range []int{0, 5, 10, 25, 50, 75, 100, 150, 200} {
			b.ReportMetric(sum(budgetOf(ms))/unplanned, "within-"+strconv.Itoa(ms))
		}
		b.ReportMetric(sum(noBudget)/unplanned, "unbounded")
	})
}

// BenchmarkCloudcast reports what the cases of Wooders and others (NSDI 2024) cost in all, in a fleet of every region.
func BenchmarkCloudcast(b *testing.B) {
	data := readCloud(b)
	var cases map[string]struct {
		Source       string
		Destinations []string
		Gigabytes    float64
	}
	if err := json.Unmarshal(readData(b, "cloudcast-cases.json"), &cases); err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		var paid, optimum, direct float64
		for _, name := range slices.Sorted(maps.Keys(cases)) {
			c := cases[name]
			var order, audience []int // the source, the destinations, and then the rest
			for _, region := range slices.Concat([]string{c.Source}, c.Destinations, data.names) {
				if i := slices.Index(data.names, region); !slices.Contains(order, i) {
					order = append(order, i)
				}
			}
			for i := range c.Destinations {
				audience = append(audience, i+1)
			}
			fleet := data.only(order)
			paid += c.Gigabytes * fleet.route(b, noBudget, audience).cost
			direct += c.Gigabytes * fleet.route(b, off, audience).cost
			optimum += c.Gigabytes * cheapestTree(fleet.prices, audience)
		}
		b.ReportMetric(paid, "USD")
		b.ReportMetric(optimum, "optimum-USD")
		b.ReportMetric(direct, "unplanned-USD")
	}
}

// BenchmarkWholeBill reports the share of all traffic costs that a plan saves at AWS, for several sizes of the audience in
// each region that has one. A gigabyte to viewers costs $0.09 there.
func BenchmarkWholeBill(b *testing.B) {
	const viewerPrice = 0.09
	data := readCloud(b)
	for b.Loop() {
		var unplanned, bounded, unbounded, toViewers float64
		data.eachFleet("aws", func(c cloud, audience []int) {
			unplanned += c.route(b, off, audience).cost
			bounded += c.route(b, budgetOf(budgetMs), audience).cost
			unbounded += c.route(b, noBudget, audience).cost
			toViewers += viewerPrice * float64(len(audience))
		})
		for _, viewers := range []int{1, 10, 100} {
			bill := unplanned + float64(viewers)*toViewers
			b.ReportMetric(100*(unplanned-bounded)/bill, "%-within-25/"+strconv.Itoa(viewers))
			b.ReportMetric(100*(unplanned-unbounded)/bill, "%-unbounded/"+strconv.Itoa(viewers))
		}
	}
}
