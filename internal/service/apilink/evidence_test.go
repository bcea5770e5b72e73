package apilink

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// counter is an observer whose streams get one frame in each sample.
type counter struct {
	streams int
	last    time.Time
	samples int64
}

func (c *counter) Take(now time.Time, _ evidence.Load) (all []evidence.Series) {
	for i := range c.streams {
		sample := evidence.Sample{From: c.last.UnixMilli(), To: now.UnixMilli(), Frames: 1}
		all = append(all, evidence.Series{ID: fmt.Sprint(i), Observer: evidence.HLS, Samples: []evidence.Sample{sample}})
	}
	c.last, c.samples = now, c.samples+1
	return all
}

func (c *counter) Stop(now time.Time, load evidence.Load) []evidence.Series {
	all := c.Take(now, load)
	for i := range all {
		all[i].Ended = true
	}
	return all
}

// evidenceRig is a rig whose API treats uploads of evidence in a way of its own.
type evidenceRig struct {
	*rig
	observer counter
	refusal  int // the status; 0 = none, -1 = no answer
	stored   map[string]evidence.Series
}

func newEvidenceRig(t *testing.T, streams int) *evidenceRig {
	r := &evidenceRig{rig: newRig(t), observer: counter{streams: streams, last: time.Now()}, stored: make(map[string]evidence.Series)}
	r.service.Transport, r.service.Observe = r, func() Observer { return &r.observer }
	return r
}

func (r *evidenceRig) RoundTrip(req *http.Request) (*http.Response, error) {
	body, _ := io.ReadAll(req.Body)
	req.Body = io.NopCloser(bytes.NewReader(body))
	var sent apitypes.ServiceUpload
	if err := json.Unmarshal(body, &sent); err != nil || sent.Evidence == nil {
		return r.rig.RoundTrip(req)
	}
	var refusal int
	r.with(func() { refusal = r.refusal })
	switch {
	case refusal < 0:
		<-req.Context().Done()
		return nil, req.Context().Err()
	case refusal > 0:
		w := httptest.NewRecorder()
		w.WriteHeader(refusal)
		return w.Result(), nil
	}
	r.with(func() {
		for _, part := range sent.Evidence.Series {
			whole := r.stored[part.ID]
			whole.Extend(part)
			r.stored[part.ID] = whole
		}
	})
	return r.rig.RoundTrip(req)
}

// TestEvidenceOutlastsAnOutage: what the API does not take waits for it, up to a limit, and holds up neither polls nor usage.
func TestEvidenceOutlastsAnOutage(t *testing.T) {
	testtool.Slow(t)
	for _, c := range []struct{ streams, refusal int }{{3, -1}, {3, http.StatusNotFound}, {maxWaitingSeries + 1, http.StatusServiceUnavailable}} {
		synctest.Test(t, func(t *testing.T) {
			r := newEvidenceRig(t, c.streams)
			r.refusal = c.refusal
			r.write(r.service.SessionLog, `{"id":"s1","scope":"tn_a"}`+"\n")
			_, stop := r.start()
			time.Sleep(time.Minute)
			r.with(func() {
				r.refusal = 0
				if len(r.polls) < 30 || len(r.sessions) != 1 {
					t.Errorf("%d polls and %d uploads of usage, want 30 and 1", len(r.polls), len(r.sessions))
				}
			})
			time.Sleep(time.Minute)
			stop()
			first := r.stored["0"]
			if len(r.stored) != min(c.streams, maxWaitingSeries) || first.Total().Frames != r.observer.samples || !first.Ended {
				t.Errorf("%d series; the first is %+v, want %d frames and an end", len(r.stored), first, r.observer.samples)
			}
			if n := r.log.Count("WARN msg=\"measurements of streams are not uploaded"); n != 1 {
				t.Errorf("the failure is logged %d times, want once:\n%s", n, r.log)
			}
			if dropped := r.log.Count("samples so far") > 0; dropped != (c.streams > maxWaitingSeries) {
				t.Errorf("with %d streams, the log is:\n%s", c.streams, r.log)
			}
		})
	}
}

func TestInvalidEvidenceIsNotSentAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newEvidenceRig(t, 1)
		r.refusal = http.StatusUnprocessableEntity
		_, stop := r.start()
		time.Sleep(evidence.Interval)
		r.with(func() { r.refusal = 0 })
		stop()
		if s := r.stored["0"]; s.Total().Frames != 1 || !s.Ended {
			t.Errorf("got %+v, want only the last sample", s)
		}
	})
}

func TestSilentAPIHardlyDelaysTheStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newEvidenceRig(t, 1)
		r.refusal, r.service.SessionLog = -1, ""
		_, stop := r.start()
		time.Sleep(time.Minute)
		began := time.Now()
		stop()
		if took := time.Since(began); took > lastUploadTimeout {
			t.Errorf("it took %v", took)
		}
	})
}
