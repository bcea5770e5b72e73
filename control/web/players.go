package web

import (
	"net/http"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

var playersPage = newPage("players", "usage.css")

// playerDesk is implemented by a [Desk] that knows what players report.
type playerDesk interface {
	// Playback returns false if there is no fleet file.
	Playback() (apitypes.Playback, bool)
}

// playersView is the data of the template.
type playersView struct {
	heading
	apitypes.Playback
}

func (o *operator) showPlayers(w http.ResponseWriter, _ *http.Request) {
	figures, ok := o.players.Playback()
	if !ok {
		http.Error(w, "There are no regions to show: this control API has no fleet file (fleet_file).", http.StatusNotFound)
		return
	}
	playersPage.serve(w, playersView{o.heading(playersPage, "players", nil), figures})
}

func (playersView) Time(ms *float64) string {
	if ms == nil {
		return unknown
	}
	return number(int64(*ms)) + " ms"
}

func (playersView) Stalls(perHour *float64) string {
	if perHour == nil {
		return unknown
	}
	return short(*perHour)
}

func (playersView) Share(share *float64) string {
	if share == nil {
		return unknown
	}
	return short(*share*100) + " %"
}

func (playersView) Watched(seconds int64) string { return hours(seconds * 1000) }
