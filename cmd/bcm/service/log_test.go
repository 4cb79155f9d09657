package service

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/cmd/bcm/config"
)

func TestRepeatedWarningsAreLimited(t *testing.T) {
	for name, c := range map[string]struct {
		every time.Duration
		level string
		json  bool
		say   func(log hclog.Logger, i int)
		want  int // lines in three hours
	}{
		"a loop that fails": {
			every: 2 * time.Second,
			want:  4,
			say: func(log hclog.Logger, i int) {
				log.Warn("trying again", "after", time.Duration(i)*time.Second, "error",
					fmt.Errorf("read tcp 10.0.0.1:%d->10.0.0.2:7444: reset", 40000+i))
			},
		},
		"the same as JSON": {
			every: 2 * time.Second,
			json:  true,
			want:  4,
			say: func(log hclog.Logger, _ int) {
				log.Error("the managers refuse this node", "error", errors.New("it was removed"))
			},
		},
		"now and then": {
			every: 10 * time.Minute,
			want:  18,
			say:   func(log hclog.Logger, _ int) { log.Warn("not renewed") },
		},
		"different nodes": {
			every: time.Minute / 2,
			want:  360,
			say:   func(log hclog.Logger, i int) { log.Warn("offline", "node", fmt.Sprint("n", i)) },
		},
		"different runs": {
			every: time.Minute / 2,
			want:  360,
			say:   func(log hclog.Logger, i int) { log.With("run", fmt.Sprint("r", i)).Warn("failed") },
		},
		"no warnings": {
			every: time.Minute / 2,
			want:  360,
			say:   func(log hclog.Logger, _ int) { log.Info("begun") },
		},
		"for a search": {
			every: time.Minute / 2,
			level: "debug",
			want:  360,
			say:   func(log hclog.Logger, _ int) { log.Warn("trying again") },
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var out bytes.Buffer
				log := NewLog(config.Config{Name: "m1", LogLevel: c.level, LogJSON: c.json}, &out)
				for i := range int(3 * time.Hour / c.every) {
					c.say(log, i)
					time.Sleep(c.every)
				}

				got := strings.Count(out.String(), "\n")
				if got < c.want-1 || got > c.want {
					t.Errorf("%d lines, want %d:\n%.2000s", got, c.want, out.String())
				}
			})
		})
	}
}
