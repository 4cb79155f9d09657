package logdedup

import (
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"
)

// logger logs a recurring message once, and then once per period.
type logger struct {
	hclog.Logger
	repeats *Repeats
	keyArgs []string
}

// NewLogger returns a logger that writes a recurring message to log once, and then once per period.
// At level debug it writes everything. keyArgs lists the arguments that distinguish two messages
// with the same text.
func NewLogger(log hclog.Logger, period time.Duration, keyArgs ...string) hclog.Logger {
	return &logger{log, NewRepeats(period), keyArgs}
}

// due reports whether a message should be logged, and returns the arguments to log.
func (l *logger) due(msg string, args []any, now time.Time) ([]any, bool) {
	if l.IsDebug() {
		return args, true
	}

	key := msg
	for i := 0; i+1 < len(args); i += 2 {
		name, ok := args[i].(string)
		if ok && slices.Contains(l.keyArgs, name) {
			key += fmt.Sprintf(" %v", args[i+1])
		}
	}

	omitted, due := l.repeats.Due(key, now)
	if omitted > 0 {
		args = append(args[:len(args):len(args)], "repeated", omitted)
	}

	return args, due
}

// Log implements [hclog.Logger].
func (l *logger) Log(level hclog.Level, msg string, args ...any) {
	if args, ok := l.due(msg, args, time.Now()); ok {
		l.Logger.Log(level, msg, args...)
	}
}

// Info implements [hclog.Logger].
func (l *logger) Info(msg string, args ...any) { l.Log(hclog.Info, msg, args...) }

// Warn implements [hclog.Logger].
func (l *logger) Warn(msg string, args ...any) { l.Log(hclog.Warn, msg, args...) }

// Error implements [hclog.Logger].
func (l *logger) Error(msg string, args ...any) { l.Log(hclog.Error, msg, args...) }
