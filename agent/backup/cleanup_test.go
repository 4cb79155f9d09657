package backup_test

import (
	"bytes"
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/agent/backup"
	"bcm/fsm"
	"bcm/fsm/table"
	"bcm/pki"
)

// scriptedEngine is an engine whose backups call a function.
type scriptedEngine struct {
	backup.Engine
	do func(context.Context) error
}

func (e scriptedEngine) Backup(
	ctx context.Context, _ backup.Repo, _ fsm.Source, _ backup.BackupOptions, _ backup.Events,
) (backup.Snapshot, error) {
	return backup.Snapshot{}, e.do(ctx)
}

// runScripted runs a backup that calls do instead of storing anything.
func runScripted(ctx context.Context, task fsm.TaskOptions, do func(context.Context) error) (fsm.Outcome, error) {
	role := backup.New(backup.Config{
		Engine:   scriptedEngine{do: do},
		Identity: &pki.Holder{},
		Log:      hclog.NewNullLogger(),
	})

	return role.Do(ctx, fsm.Order{
		Kind:       fsm.BackupOrder,
		Source:     &fsm.Source{},
		Options:    &task,
		Repository: &fsm.RepositoryAccess{Password: "p", Storages: []fsm.Peer{{ID: "s1", Address: "unused:1"}}},
	}, func(fsm.Progress) {})
}

func TestPostRunsAfterPanic(t *testing.T) {
	task := fsm.TaskOptions{Post: script(`test "$BCM_STATUS" = failed`, "")}
	out, err := runScripted(t.Context(), task, func(context.Context) error { panic("a bug") })

	if err == nil || out.Cleanup == nil || out.Cleanup.Error != "" {
		t.Errorf("got %v and the cleanup %+v, want an error and a successful cleanup", err, out.Cleanup)
	}
}

func TestSlowPostOfWithdrawnBackup(t *testing.T) {
	t.Parallel()

	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(agent.ErrWithdrawn)

	out, _ := runScripted(ctx, fsm.TaskOptions{Post: []string{"sleep", "5.5"}}, context.Cause)
	if out.Cleanup == nil || out.Cleanup.Error != "" {
		t.Errorf("got the cleanup %+v, want a successful one", out.Cleanup)
	}
}

func TestMaxRuntimeWithoutManagers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, err := runScripted(t.Context(), fsm.TaskOptions{MaxRuntime: time.Hour}, func(ctx context.Context) error {
			<-ctx.Done()
			return backup.ErrCanceled
		})

		want := "longer than 1h"
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	})
}

func TestReasonOfFailedHook(t *testing.T) {
	for text, want := range map[string]string{
		`echo "ERROR: File exists" >&2; echo "Create a readonly snapshot"`:       "ERROR: File exists",
		`echo "ERROR: File exists"; echo "Create a readonly snapshot"`:           "ERROR: File exists",
		`echo locked >&2; echo "3 checked, 0 failed"`:                            "locked",
		`exec >&2; echo "missing operand"; echo "Try 'cp --help'"`:               "missing operand",
		`echo "disk is full"; echo "WARNING: cannot set locale" >&2`:             "disk is full",
		`exec >&2; echo "a: Cannot open"; echo "failure due to previous errors"`: "a: Cannot open",
		`exec >&2; echo "Job failed"; echo "cleaning up"`:                        "Job failed",
	} {
		_, err := runScripted(t.Context(), fsm.TaskOptions{Pre: script(text+"; exit 1", "")}, nil)
		if err == nil || !strings.HasPrefix(err.Error(), fsm.QuoteOutput(want)+" (the command") {
			t.Errorf("%s: got %v, want the reason %q", text, err, want)
		}
	}
}

func TestCleanupAfterRestartHasNoSecrets(t *testing.T) {
	role := backup.New(backup.Config{Identity: &pki.Holder{}, Log: hclog.NewNullLogger()})
	kept := role.CleanupOf(fsm.Order{
		Task:       "shop",
		Options:    &fsm.TaskOptions{Post: script(`echo "$BCM_TASK $BCM_STATUS"; exit 1`, "")},
		Commands:   &fsm.CommandAccess{Secrets: []fsm.OpenSecret{{Name: "TOKEN", Value: "sesame"}}},
		Repository: &fsm.RepositoryAccess{Password: "sesame"},
	})

	data, err := table.Encode(kept)
	if err != nil || bytes.Contains(data, []byte("sesame")) {
		t.Errorf("got %q (%v), want no secret", data, err)
	}

	const want = "‹shop interrupted› (the command after the backup, sh: exit status 1) " +
		"(after the restart of the agent, it ran without TOKEN)"
	if got := role.CleanUp(t.Context(), *kept).Error; !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want %q at its end", got, want)
	}
}
