package peering

import (
	"fmt"

	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// Refusal is the REQUEST_ERROR or PUBLISH_DONE with which a publisher has refused or ended a track. A relay keeps it as
// the track's error, so that subscribers get it as it was sent.
type Refusal struct {
	Message moqt.Message // a [moqt.RequestError] or a [moqt.PublishDone]
	Means   error        // what it is to everybody else
}

// NewRefusal keeps of a message what can be passed on in any draft.
func NewRefusal(m moqt.Message, means error) *Refusal {
	switch said := m.(type) {
	case moqt.RequestError:
		if said.Code == moqt.Redirected || said.Number > wire.MaxVarint { // a publisher must not send viewers elsewhere
			said.Code, said.Number = moqt.InternalError, 0
		}
		m = moqt.RequestError{Code: said.Code, Number: said.Number, Retry: said.Retry, Reason: said.Reason}
	case moqt.PublishDone:
		if said.Number > wire.MaxVarint {
			said.Status, said.Number = moqt.DoneInternalError, 0
		}
		m = moqt.PublishDone{Status: said.Status, Number: said.Number, Reason: said.Reason}
	}
	return &Refusal{m, means}
}

func (r *Refusal) Error() string {
	if m, ok := r.Message.(moqt.RequestError); ok {
		return fmt.Sprintf("refused by the publisher: %s (%q)", m.Code, m.Reason)
	}
	m, _ := r.Message.(moqt.PublishDone)
	return fmt.Sprintf("ended by the publisher: %s (%q)", m.Status, m.Reason)
}

// Unwrap returns Means.
func (r *Refusal) Unwrap() error { return r.Means }
