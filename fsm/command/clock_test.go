package command_test

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

// heldEnv returns an environment with the backup "held", which is on hold for 90 days, and the
// token "old", which is valid for 30.
func heldEnv(t *testing.T) *fsmtest.Env {
	l := fsmtest.Populated(t)
	l.Upgrade()
	backUpAs(l, "held")
	l.MustApply("user:root",
		&command.ProtectBackup{ID: "held", Hold: &fsm.Hold{Until: l.Now.Add(fsmtest.Year / 4), Reason: "law"}},
		apiToken("old"))

	return l
}

// backUpAs runs backups of the task t1.
func backUpAs(l *fsmtest.Env, ids ...string) {
	for _, id := range ids {
		l.StartTask(id, "t1")
		l.MustApply("node:b1", &command.FinishBackup{
			ID:      id,
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-" + id},
		})
	}
}

func apiToken(id string) *command.CreateToken {
	hash := make([]byte, 32)
	copy(hash, id)

	return &command.CreateToken{
		ID:   id,
		Kind: fsm.APIToken,
		Name: id,
		Hash: hash,
		TTL:  30 * 24 * time.Hour,
	}
}

func TestNothingEndsUntilTimeIsConfirmed(t *testing.T) {
	l := heldEnv(t)
	remove := &command.DeleteBackup{ID: "held", Job: "forget-held"}
	before := l.View()

	l.Skip(2 * fsmtest.Year)
	l.Expect("plan:retain", remove, fsm.Conflict, "on hold")
	l.Expect("user:root", remove, fsm.Conflict, "on hold")
	backUpAs(l, "later")
	l.MustApply("user:root", apiToken("new"))

	for _, old := range before.List() {
		_ = old.Each(func(row any) error {
			id := reflect.ValueOf(row).Elem().FieldByName("ID").String()
			if _, _, ok := l.View().TableNamed(old.Name()).Lookup(id); !ok {
				t.Errorf("row %s of %s was dropped", id, old.Name())
			}
			return nil
		})
	}

	l.Expect("user:root", &command.ConfirmTime{Time: before.At}, fsm.Conflict, "set the clock that is wrong")
	l.MustApply("user:root", &command.ConfirmTime{Time: l.Now}, remove, apiToken("newer"))
	if l.View().Tokens.Has("old") {
		t.Error("the expired token stays after the confirmation")
	}
}

func TestSmallStepsAddUp(t *testing.T) {
	for pause, want := range map[time.Duration]bool{time.Minute: true, time.Hour: true, 24 * time.Hour: false} {
		l := heldEnv(t)
		for range 10 {
			l.Now = l.Now.Add(pause)
			l.Skip(20 * time.Minute)
		}

		if got := l.View().Clock().Unconfirmed(); got != want {
			t.Errorf("with %v between the steps, the time is unconfirmed: %v", pause, got)
		}
	}
}

func TestTimeComesBack(t *testing.T) {
	for _, confirmed := range []bool{false, true} {
		l := heldEnv(t)
		const held = "held"
		before := l.View()

		l.Skip(fsmtest.Year)
		if confirmed {
			l.MustApply("user:root", &command.ConfirmTime{Time: l.Now})
		}
		backUpAs(l, "z", "y")
		l.MustApply("user:root", apiToken("new"))

		l.Now = l.Now.Add(-fsmtest.Year)
		backUpAs(l, "x", "w")
		l.Expect("user:root", &command.DeleteBackup{ID: held, Job: "forget-held"}, fsm.Conflict, "on hold")
		order := backupIDs(l.View())
		if want := []string{"w", "x", "y", "z", held}; !slices.Equal(order[:5], want) {
			t.Errorf("the backups are in the order %v, want %v", order, want)
		}

		if confirmed {
			l.Expect("plan:clock", &command.UnskipTime{}, fsm.Conflict, "not ahead by skipped time")
			l.MustApply("user:root", &command.ConfirmTime{Time: l.Now})
		} else {
			l.MustApply("plan:clock", &command.UnskipTime{})
		}

		v := l.View()
		if v.At != l.Now || !v.TimeIsSure(l.Now) {
			t.Errorf("the cluster's time is %s at %s: %+v", v.At, l.Now, v.Clock())
		}

		got := backupIDs(v)
		if !slices.Equal(got, order) || v.GoodBackups("t1")[0].FinishedAt > l.Now {
			t.Errorf("the backups were %v, and are %v", order, got)
		}
		if was, _ := before.Backups.Get(held); *l.Backup(held).Hold != *was.Hold {
			t.Errorf("the hold was changed to %+v", l.Backup(held).Hold)
		}
		if token, _ := v.Tokens.Get("new"); token.ExpiresAt.Sub(l.Now).Round(time.Hour) != 30*24*time.Hour {
			t.Errorf("a token for 30 days expires at %s", token.ExpiresAt)
		}

		_, broken := v.VerifyChain()
		if broken != "" || l.Replay().Now().Digest() != v.Digest() {
			t.Errorf("the audit trail is broken at %q, or a replica differs", broken)
		}

		fsmtest.CheckInvariants(l)
	}
}

func backupIDs(v *fsm.View) (newestFirst []string) {
	for _, b := range v.GoodBackups("t1") {
		newestFirst = append(newestFirst, b.ID)
	}
	return newestFirst
}
