package feed

import (
	"testing"
	"testing/synctest"

	"github.com/moqmesh/moqmesh/internal/hlsindex"
	"github.com/moqmesh/moqmesh/moq"
)

// relay hands over the tracks that are asked of it.
type relay chan *moq.TrackWriter

func (r relay) Open(w *moq.TrackWriter) { r <- w }

func (relay) Fetch(moq.TrackKey, *moq.GroupWriter, uint64, uint8) func() { return nil }

// A catalog can overtake the info of its track. Its reader does not leave before both are there.
func TestCatalogWaitsForTheInfo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		opened, done := make(relay, 1), make(chan error, 1)
		go func() {
			_, err := Source{Broadcast: moq.NewBroadcast(moq.NewCache(0), opened)}.Catalog(t.Context(), func(hlsindex.Catalog) bool { return true })
			done <- err
		}()
		w := <-opened
		if err := w.WriteGroup(0, moq.Frame{Payload: []byte("{}")}); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if demand, _ := w.Demand(); demand.Holders != 1 {
			t.Errorf("%d holders before the info has come", demand.Holders)
		}
		if err := w.SetInfo(moq.DefaultTrackInfo); err != nil {
			t.Error(err)
		}
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}
