// Package logging creates the loggers of long-running programs.
package logging

import (
	"bytes"
	"io"
	"log/slog"
	"regexp"
)

// Config is the configuration of a logger.
type Config struct {
	Level  Level  `key:"level" was:"logging.level" reload:"live" help:"least severe messages to write"`
	Format Format `key:"format" was:"logging.format" help:"format of log lines"`
}

// Default is the default configuration.
var Default = Config{Level: "info", Format: "text"}

// Level is the lowest severity that is logged.
type Level string

// Choices returns the levels, most severe first. "trace" is the same as "debug".
func (Level) Choices() []string { return []string{"error", "warn", "info", "debug", "trace"} }

// Synonyms are the numbers used by the Rust relay, and common variants.
func (Level) Synonyms() map[string]string {
	return map[string]string{"1": "error", "2": "warn", "3": "info", "4": "debug", "5": "trace", "warning": "warn", "err": "error"}
}

// Level implements [slog.Leveler].
func (l Level) Level() slog.Level {
	switch l {
	case "error":
		return slog.LevelError
	case "warn":
		return slog.LevelWarn
	case "debug", "trace":
		return slog.LevelDebug
	}
	return slog.LevelInfo
}

// Format is the form of a log line.
type Format string

// Choices lists the forms.
func (Format) Choices() []string { return []string{"text", "json"} }

// New creates a logger. Its level can be changed. Lines are dropped while w blocks.
func New(w io.Writer, c Config) (*slog.Logger, *slog.LevelVar) {
	level := new(slog.LevelVar)
	level.Set(c.Level.Level())
	to := func(w io.Writer) *slog.Logger {
		opts := &slog.HandlerOptions{Level: level}
		if c.Format == "json" {
			return slog.New(slog.NewJSONHandler(w, opts))
		}
		return slog.New(slog.NewTextHandler(w, opts))
	}
	return to(&lossy{w: w, busy: make(chan struct{}, 1), note: func(lost int) []byte {
		var line bytes.Buffer
		to(&line).Error("log was not read; lines are missing", "skipped", lost)
		return line.Bytes()
	}}), level
}

var (
	localPort = regexp.MustCompile(`\S+:\d+->`)
	timeOfDay = regexp.MustCompile(`current time \S+ is`)
)

// Steady removes the parts of an error's text that differ although the problem is the same: local ports, and the time
// at which a certificate was checked. Use it for comparing errors, and for reports that should not change.
func Steady(text string) string {
	return timeOfDay.ReplaceAllString(localPort.ReplaceAllString(text, ""), "it is")
}
