package logdedup

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
)

// A recurring message is written once per period, with the number of omitted ones. Messages about
// different members are different, and a message is new again after a quiet minute.
func TestRecurringMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		log := NewLogger(hclog.New(&hclog.LoggerOptions{Output: &out, DisableTime: true}), time.Hour, "peer")
		written := func() string {
			defer out.Reset()
			return out.String()
		}

		for i := range 3 {
			log.Error("no answer", "peer", "m2", "error", errors.New(strings.Repeat("x", i)))
		}

		log.Error("no answer", "peer", "m3")
		got := written()
		if strings.Count(got, "peer=m2") != 1 || strings.Count(got, "peer=m3") != 1 {
			t.Errorf("written at first:\n%s", got)
		}

		for range 60 * 2 {
			time.Sleep(30 * time.Second)
			log.Error("no answer", "peer", "m2")
		}

		got = written()
		if strings.Count(got, "\n") != 1 || !strings.Contains(got, "repeated=121") {
			t.Errorf("written within an hour:\n%s", got)
		}

		time.Sleep(forgetAfter)
		log.Warn("no answer", "peer", "m2")
		got = written()
		if strings.Count(got, "\n") != 1 || strings.Contains(got, "repeated") {
			t.Errorf("written after a quiet minute:\n%s", got)
		}
	})
}

func TestDebugLogsEverything(t *testing.T) {
	var out strings.Builder
	log := NewLogger(hclog.New(&hclog.LoggerOptions{Output: &out, Level: hclog.Debug}), time.Hour)
	for range 3 {
		log.Info("no answer")
	}

	if got := strings.Count(out.String(), "no answer"); got != 3 {
		t.Errorf("%d of 3 messages were written", got)
	}
}
