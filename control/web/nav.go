package web

import (
	"maps"
	"net/http"
	"net/url"
	"strconv"
)

// link is an entry of the navigation.
type link struct {
	Path, Title string
	Current     bool
}

// frame returns that of the page at a path below the root; "" = the root itself. Addresses are relative, because a proxy may
// serve the pages below another path.
func (o *operator) frame(p *page, current string) frame {
	f, up := p.frame(), "../"
	if current == "" {
		up, f.Down = "", o.root+"/"
	}
	f.Root = up + o.root
	first := link{f.Root, "Live", current == ""}
	if o.live == nil {
		first = link{f.Root, "Relays", current == "" || current == "relays"}
	}
	f.Nav = []link{first}
	for _, p := range []struct {
		path, title string
		served      bool
	}{
		{"streams", "Streams", o.live != nil}, {"relays", "Relays", o.live != nil && !o.forAccounts()}, {"map", "Map", o.maps != nil},
		{"accounts", "Accounts", o.usage != nil}, {"players", "Players", o.players != nil}, {"audit", "Audit", o.audit != nil},
	} {
		if p.served {
			f.Nav = append(f.Nav, link{f.Down + p.path, p.title, p.path == current})
		}
	}
	if !o.forAccounts() {
		f.Nav = append(f.Nav, link{up + "status", "Status", false})
	}
	return f
}

// pager leads to the other pages of a list.
type pager struct {
	path         string
	query        url.Values // without skip
	skip, size   int
	Shown, Found int
}

// skipOf returns how many rows of a list a request skips.
func skipOf(r *http.Request) int {
	skip, _ := strconv.Atoi(r.FormValue("skip")) // anything else is the first page
	return max(skip, 0)
}

// First and Last are the positions of the rows among all that were found, from 1.
func (p pager) First() int { return p.skip + 1 }
func (p pager) Last() int  { return p.skip + p.Shown }

// Previous and Next are the addresses of other pages; "" = none.
func (p pager) Previous() string {
	if p.skip == 0 {
		return ""
	}
	return p.from(max(min(p.skip, p.Found)-p.size, 0))
}

func (p pager) Next() string {
	if p.Last() >= p.Found {
		return ""
	}
	return p.from(p.Last())
}

func (p pager) from(skip int) string {
	query := maps.Clone(p.query)
	query.Set("skip", strconv.Itoa(skip))
	return p.path + "?" + query.Encode()
}
