package server

import (
	"errors"
	"io/fs"
	"os"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/live"
	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/resume"
	"github.com/moqmesh/moqmesh/hls/internal/upstream"
)

// This file continues live playlists across a restart. Without resume_file, or if that fails, they are made anew from what the
// relays have.

const cureNotResumed = "have players of transcoded or unrecorded streams load index.m3u8 again"

// Resume continues the streams that the last server has left, if it has stopped only just now. Call it before Run and the first
// request.
func (s *Service) Resume() {
	name := s.cfg.ResumeFile
	if name == "" {
		return
	}
	err := resume.Read(name, time.Now().Add(-upstream.ReturnTimeout), func(saved resume.Stream) {
		if err := s.resumeStream(saved); err != nil {
			s.host.Warn("resume", "live playlists not continued", "broadcast", saved.Broadcast, "err", err, "cure", cureNotResumed)
		}
	})
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	if err := errors.Join(err, os.Remove(name)); err != nil { // after a crash it would be out of date
		s.host.Log.Warn("resume_file cannot be used", "err", err, "cure", cureNotResumed)
	}
}

func (s *Service) resumeStream(saved resume.Stream) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	base, slot, err := s.admit(saved.Broadcast, saved.Broadcast, saved.Owner)
	if err != nil {
		return err
	}
	st := s.newStream(base)
	if err := st.Resume(saved); err != nil {
		st.Stop(message.ErrStopped)
		s.retire(st, slot, message.ErrStopped)
		return err
	}
	s.serveLocked(st, slot)
	return nil
}

// suspend writes the streams that Drain has stopped. Their goroutines must have returned.
func (s *Service) suspend() {
	if s.cfg.ResumeFile == "" {
		return
	}
	s.mu.Lock()
	saved := suspendAll(s.drained)
	s.mu.Unlock()
	if len(saved) == 0 {
		return
	}
	if err := resume.Write(s.cfg.ResumeFile, time.Now(), saved); err != nil {
		s.host.Log.Warn("resume_file cannot be written", "err", err, "cure", cureNotResumed)
	}
}

func suspendAll(streams []*live.Stream) (all []resume.Stream) {
	for _, st := range streams {
		if saved, ok := st.Suspend(); ok {
			all = append(all, saved)
		}
	}
	return all
}
