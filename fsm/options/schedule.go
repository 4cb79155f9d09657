package options

import (
	"crypto/sha256"
	"encoding/binary"
	"time"

	"bcm/fsm/calendar"
	"bcm/fsm/errcode"
)

// CheckTimes returns an error when the times of a schedule don't fit together. It does not parse
// the cron expression.
func CheckTimes(cron string, rules []calendar.Rule, window, jitter time.Duration) error {
	switch {
	case cron == "" && len(rules) == 0:
		return errcode.InvalidField("cron", "a schedule needs a cron expression or a calendar")
	case cron != "" && len(rules) > 0:
		return errcode.InvalidField("cron", "a schedule has a cron expression or a calendar, not both")
	case len(rules) > calendar.MaxRules:
		return errcode.InvalidField("calendar", "takes at most %d rules", calendar.MaxRules)
	case !zeroOrBetween(window, time.Minute, MaxSpan):
		return errcode.InvalidField("window", "must lie between 1m and %s, or be 0 for no limit", MaxSpan)
	case jitter < 0 || jitter > 24*time.Hour:
		return errcode.InvalidField("jitter", "must lie between 0 and 24h")
	case window > 0 && jitter >= window:
		return errcode.InvalidField("jitter", "must be shorter than the window, %s", window)
	}

	for i := range rules {
		if err := rules[i].Check(); err != nil {
			return errcode.InvalidField("calendar", "%v", err)
		}
	}

	return nil
}

// JitterDelay returns the part of a schedule's jitter by which a task starts after a slot.
func JitterDelay(jitter time.Duration, task string, slot int64) time.Duration {
	if jitter < time.Second {
		return 0
	}

	sum := sha256.Sum256(binary.BigEndian.AppendUint64([]byte(task), uint64(slot)))
	return time.Duration(binary.BigEndian.Uint64(sum[:])%uint64(jitter/time.Second)) * time.Second
}
