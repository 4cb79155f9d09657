package source

import (
	"io"
	"strings"
	"testing"
	"time"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/provider"
	"bcm/fsm"
)

func TestFailedCommandNamesALongPause(t *testing.T) {
	for pause, want := range map[time.Duration]bool{0: false, 75 * time.Second: true} {
		_, ctx, end := provider.Start(t.Context(), backup.Repo{}, time.Second)
		dump := fsm.Source{Command: []string{"sh", "-c", "echo lost connection >&2; exit 2"}}
		out, err := startCommand(ctx, dump, backup.Runner{}, func([]string) {}, func(backup.Warning) {})
		if err != nil {
			t.Fatal(err)
		}

		out.(*command).readAt = time.Now().Add(-pause)
		_, err = io.ReadAll(out)
		if err == nil || strings.Contains(err.Error(), "was not read for 1m") != want {
			t.Errorf("after %v: got %v, want the pause named: %v", pause, err, want)
		}

		out.Close()
		end()
	}
}
