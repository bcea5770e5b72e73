package moqlite

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// readAnswers reads the subscribe stream until the peer ends it. nil: FIN.
func (c *pull) readAnswers() error {
	r := bufio.NewReaderSize(countReads{c.stream, c.s, core.ClassSubscribe}, 128)
	ended := c.s.v < lite.V05
	var buf []byte
	for {
		if err := c.readSkipped(r); err != nil {
			return err
		}
		if dated, err := c.readBegan(r); err != nil {
			return err
		} else if dated {
			continue
		}
		if c.s.routesTracks() {
			reason, err := readEndReason(r)
			if err != nil {
				return err
			}
			if reason != "" {
				c.w.SetEndReason(reason)
			}
		}
		if c.objects {
			c.readStreamCount(r)
		}
		if c.s.routesTracks() {
			if err := readRefusal(r); err != nil {
				c.watchdog.Heard()
				return err
			}
		}
		kind, body, err := lite.ReadSubscribeAnswer(r, c.s.v, buf)
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return fmt.Errorf("await acceptance: %w", moq.ErrTimeout)
		}
		c.accepted()
		if answers(err) {
			c.watchdog.Heard()
		}
		c.waited()
		if err == io.EOF {
			if !ended {
				return fmt.Errorf("subscription ended without an end: %w", moq.ErrMalformed)
			}
			if !c.countsStreams() {
				c.in.MayHaveSkipped()
			}
			return nil
		}
		if err != nil {
			return err
		}
		buf = body
		ended = ended || kind == lite.AnswerEnd
		if err := c.answered(kind, body); err != nil {
			return err
		}
	}
}

// countsStreams reports whether the peer says how many streams it has sent. Otherwise it only names a range of groups.
func (c *pull) countsStreams() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.exact
}

// answered handles an answer.
func (c *pull) answered(kind lite.SubscribeAnswer, body []byte) error {
	switch kind {
	case lite.AnswerStart:
		m, err := lite.DecodeSubscribeStart(body, c.s.v)
		if err != nil {
			return err
		}
		c.mu.Lock()
		if !c.started {
			close(c.known)
		}
		c.started, c.from = true, m.Group
		c.mu.Unlock()
		c.w.SetStart(m.Group)
	case lite.AnswerEnd:
		m, err := lite.DecodeSubscribeEnd(body, c.s.v)
		if err != nil {
			return err
		}
		c.mu.Lock()
		c.end = m.Group
		c.mu.Unlock()
		if err := c.w.SetEnd(m.Group); err != nil && c.s.v >= lite.V06 {
			return fmt.Errorf("end at group %d, below one already seen: %w", m.Group, err)
		}
	case lite.AnswerDrop:
		m, err := lite.DecodeSubscribeDrop(body, c.s.v)
		if err != nil {
			return err
		}
		c.dropped(m)
	}
	return nil
}

// stopAnswers makes readAnswers fail, and with it the track.
func (c *pull) stopAnswers() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.request != nil {
		c.request.Stop(core.StreamMalformed)
	}
}
