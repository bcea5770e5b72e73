package sidepath

import "testing"

func TestPaths(t *testing.T) {
	for _, c := range []struct {
		path, source string
		beside       bool
		within       bool
	}{
		{"tv/cam/.events.hang", "tv/cam", true, true},
		{"tv/cam/.transcode.hang", "tv/cam", true, true},
		{"tv/cam/.thumbnail.hang", "tv/cam", true, true},
		{".events.hang", "", true, true},
		{"cam/.events.hang/more", "cam/.events.hang/more", false, true},
		{"cam/x.events.hang", "cam/x.events.hang", false, false},
		{"cam", "cam", false, false},
		{"", "", false, false},
	} {
		source, beside := Source(c.path)
		if source != c.source || beside != c.beside || Within(c.path) != c.within {
			t.Errorf("%q: source %q, beside %v, within %v; want %+v", c.path, source, beside, Within(c.path), c)
		}
		if beside && Events.Path(source) != c.path && Reserved(c.path).Path(source) != c.path {
			t.Errorf("%q is no path of its source %q", c.path, source)
		}
	}
}
