package web

// link is an entry of the navigation of the operators' pages.
type link struct {
	Path, Title string
	Current     bool
}

// nav returns the navigation for the page at a path below /operator/; "" = /operator itself. Paths are relative, because
// a proxy may serve the pages below another path.
func (o *operator) nav(current string) []link {
	up, down := "../", ""
	if current == "" {
		up, down = "", "operator/"
	}
	all := []link{{up + "status", "Status", false}, {up + "operator", "For operators", current == ""}}
	for _, p := range []struct {
		path, title string
		served      bool
	}{
		{"map", "Map", o.maps != nil}, {"accounts", "Accounts", o.usage != nil}, {"streams", "Streams", o.usage != nil},
		{"players", "Players", o.players != nil}, {"audit", "Audit", o.audit != nil},
	} {
		if p.served {
			all = append(all, link{down + p.path, p.title, p.path == current})
		}
	}
	return all
}
