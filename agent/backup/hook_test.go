package backup_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"bcm/agent"
	"bcm/fsm"
)

// script returns a shell command. It can write to the file as $1.
func script(text, file string) []string { return []string{"sh", "-c", text, "sh", file} }

// hooked makes a backup with commands before and after it, and returns what they wrote to the
// file.
func hooked(
	ctx context.Context,
	t *testing.T,
	r *testEnv,
	change func(o *fsm.Order, c *fsm.TaskOptions, file string),
) (fsm.Outcome, string, error) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "said")
	o := r.backupOf("b1", tree(t))
	o.Options = &fsm.TaskOptions{
		Pre:  script(`echo "before $BCM_TASK" >> "$1"`, file),
		Post: script(`echo "after $BCM_STATUS" >> "$1"`, file),
	}

	change(&o, o.Options, file)
	out, err := r.role.Do(ctx, o, func(fsm.Progress) {})
	said, readErr := os.ReadFile(file)
	if readErr != nil && !os.IsNotExist(readErr) {
		t.Fatal(readErr)
	}

	return out, string(said), err
}

func TestCommandsBeforeAndAfter(t *testing.T) {
	r := newTestEnv(t)
	for _, c := range []struct {
		name    string
		change  func(o *fsm.Order, c *fsm.TaskOptions, file string)
		said    string
		stored  bool
		fails   string // part of the error
		warning string // part of the warning
		log     string // part of the log
	}{
		{
			name:   "both",
			change: func(*fsm.Order, *fsm.TaskOptions, string) {},
			said:   "before b1\nafter succeeded\n",
			stored: true,
			log:    "before the backup, sh, succeeded",
		},
		{
			name: "output is kept",
			change: func(_ *fsm.Order, c *fsm.TaskOptions, _ string) {
				c.Pre = []string{"sh", "-c", "echo one; echo two >&2"}
			},
			said:   "after succeeded\n",
			stored: true,
			log:    "sh: ‹two›",
		},
		{
			name: "before fails",
			change: func(_ *fsm.Order, c *fsm.TaskOptions, file string) {
				c.Pre = script("echo locked >&2; exit 3", file)
			},
			said:  "after failed\n",
			fails: "‹locked› (the command before the backup, sh: exit status 3)",
			log:   "sh: ‹locked›",
		},
		{
			name:   "before doesn't exist",
			change: func(_ *fsm.Order, c *fsm.TaskOptions, _ string) { c.Pre = []string{"/no/such/program"} },
			said:   "after failed\n",
			fails:  "/no/such/program",
		},
		{
			name: "before takes too long",
			change: func(_ *fsm.Order, c *fsm.TaskOptions, file string) {
				c.Pre = script("sleep 60 & wait", file)
				c.Post = nil
				c.HookLimit = 100 * time.Millisecond
			},
			fails: "longer than 100ms",
		},
		{
			name: "after fails",
			change: func(_ *fsm.Order, c *fsm.TaskOptions, file string) {
				c.Post = script("echo cannot thaw; exit 1", file)
			},
			said:    "before b1\n",
			stored:  true,
			warning: "cannot thaw",
			log:     "exit status 1",
		},
		{
			name: "after runs when the backup fails",
			change: func(o *fsm.Order, _ *fsm.TaskOptions, _ string) {
				o.Source = &fsm.Source{Paths: []string{"/no/such/dir"}}
			},
			said:  "before b1\nafter failed\n",
			fails: "/no/such/dir",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			out, said, err := hooked(t.Context(), t, r, c.change)
			if (err != nil) != (c.fails != "") || err != nil && !strings.Contains(err.Error(), c.fails) {
				t.Errorf("the error is %v, wanted %q", err, c.fails)
			}
			if said != c.said || (out.Snapshot != "") != c.stored {
				t.Errorf("the commands wrote %q, expected %q; stored %q", said, c.said, out.Snapshot)
			}

			got := strings.Join(out.Warnings, "\n")
			if (got != "") != (c.warning != "") || !strings.Contains(got, c.warning) {
				t.Errorf("warnings %q, wanted %q", got, c.warning)
			}
			if got := strings.Join(out.Log, "\n"); !strings.Contains(got, c.log) {
				t.Errorf("the log is %q, without %q", got, c.log)
			}
		})
	}
}

// When a backup is cancelled during the command before it, this command and its child processes
// are killed, and the command after the backup still runs.
func TestCommandsOfACancelledBackup(t *testing.T) {
	r := newTestEnv(t)
	ctx, cancel := context.WithCancelCause(t.Context())
	fifo := filepath.Join(t.TempDir(), "begun")
	out, said, err := hooked(ctx, t, r, func(_ *fsm.Order, c *fsm.TaskOptions, _ string) {
		if err := mkfifo(fifo); err != nil {
			t.Fatal(err)
		}

		c.Pre = script(`echo x > "$1"; sleep 60 & wait`, fifo)
		go func() {
			_, _ = os.ReadFile(fifo) // until the command has started
			cancel(agent.ErrCancelled)
		}()
	})
	if err == nil {
		t.Fatalf("got %+v, want an error", out)
	}
	wantEqual(t, "said", said, "after cancelled\n")
	wantEqual(t, "out.Snapshot", out.Snapshot, "")
}
