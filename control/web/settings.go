package web

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// setting is a switch of a stream. Name is its field in the API.
type setting struct {
	Name, Title, Help string
	of                func(apitypes.Stream) bool
}

var switches = []setting{
	{"public", "Public", "Anybody may watch, without a link of their own.", func(s apitypes.Stream) bool { return s.Public }},
	{"record", "Record", "Archives keep what is published.", func(s apitypes.Stream) bool { return s.Record }},
	{"rewind", "Rewind", "Viewers may play what is recorded.", func(s apitypes.Stream) bool { return s.Rewind }},
	{"transcode", "Transcode", "Smaller renditions for slow connections.", func(s apitypes.Stream) bool { return s.Transcode }},
	{"protected", "Protect", "Two routes between relays, at twice their traffic.", func(s apitypes.Stream) bool { return s.Protected }},
	{"one_viewer_per_seat", "One viewer for each link", "A second one takes the place of the first.", func(s apitypes.Stream) bool { return s.OneViewer }},
}

// choice is an option of a list.
type choice struct {
	Value, Title string
	Usual        bool // it is selected
}

func (setupView) Switches() []setting { return switches }

// Settings returns the stream's settings as its form sends them.
func (v setupView) Settings() url.Values {
	form := url.Values{"hls_access": {v.HLSAccess}, "region": {v.Region}}
	for _, s := range switches {
		if s.of(v.Stream) {
			form.Set(s.Name, "on")
		}
	}
	for name, limit := range map[string]*int64{"seats": v.Seats, "turn_s": v.TurnS} {
		if limit != nil {
			form.Set(name, strconv.FormatInt(*limit, 10))
		}
	}
	return form
}

func (v setupView) HLSChoices() []choice {
	now := v.Settings().Get("hls_access")
	return []choice{
		{apitypes.HLSUnlessLimited, "Unless viewers are limited", now == apitypes.HLSUnlessLimited},
		{apitypes.HLSAlways, "Always, even beyond the seats", now == apitypes.HLSAlways},
		{apitypes.HLSNever, "Never", now == apitypes.HLSNever},
	}
}

// RegionChoices returns nil if there is nothing to choose.
func (v setupView) RegionChoices() []choice {
	regions := v.Regions
	if v.Region != "" && !slices.Contains(regions, v.Region) {
		regions = append(slices.Clip(regions), v.Region)
	}
	if len(regions) == 0 {
		return nil
	}
	all := []choice{{"", "The home region", v.Region == ""}}
	for _, id := range regions {
		all = append(all, choice{id, id, id == v.Region})
	}
	return all
}

// changedSettings returns the fields of a form that differ from those that it was shown with. So an old page does not undo what
// others have changed since.
func changedSettings(form url.Values) (map[string]any, error) {
	was, err := url.ParseQuery(form.Get("was"))
	if err != nil {
		return nil, err
	}
	fields := make(map[string]any)
	for _, s := range switches {
		if form.Has(s.Name) != was.Has(s.Name) {
			fields[s.Name] = form.Has(s.Name)
		}
	}
	for _, name := range []string{"hls_access", "region"} {
		if form.Has(name) && form.Get(name) != was.Get(name) {
			fields[name] = form.Get(name)
		}
	}
	for _, name := range []string{"seats", "turn_s"} {
		typed := strings.TrimSpace(form.Get(name))
		switch limit, err := strconv.ParseInt(typed, 10, 64); {
		case !form.Has(name) || typed == was.Get(name):
		case typed == "":
			fields[name] = nil
		case err != nil:
			return nil, fmt.Errorf("%s is %q: want a whole number, or nothing for no limit", name, typed)
		default:
			fields[name] = limit
		}
	}
	return fields, nil
}

func (o *operator) changeStream(w http.ResponseWriter, r *http.Request) error {
	stream := r.PostForm.Get("stream")
	fields, err := changedSettings(r.PostForm)
	if err != nil {
		return err
	}
	return redirect(w, "streams?id="+url.QueryEscape(stream)+"#saved", o.setup.ChangeStream(r.Context(), stream, fields))
}

func (o *operator) removeStream(w http.ResponseWriter, r *http.Request) error {
	if !r.PostForm.Has("confirm") {
		return errors.New("the deletion was not confirmed")
	}
	recordings := r.PostForm.Get("recordings")
	if _, known := deletionNotices[recordings]; !known {
		return errors.New("choose whether to keep or delete the recordings")
	}
	return redirect(w, "streams?deleted=on&recordings="+recordings, o.setup.RemoveStream(r.Context(), r.PostForm.Get("stream"), recordings))
}
