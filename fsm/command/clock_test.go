package machine

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
)

const year = 365 * 24 * time.Hour

func init() {
	addGoldenStep("clock", func(l *testEnv) {
		l.mustApply("plan:clock", &command.Tick{})
		l.skip(year)
		l.now = l.now.Add(-year)
		l.mustApply("plan:clock", &command.UnskipTime{})
		l.mustApply("user:root", &command.ConfirmTime{Time: l.now})
	})
}

// skip sets the leader's clock forward.
func (l *testEnv) skip(step time.Duration) {
	l.now = l.now.Add(step)
	l.mustApply("plan:clock", &command.SkipTime{Step: step})
}

// heldEnv returns an environment with the backup "held", which is on hold for 90 days, and the
// token "old", which is valid for 30.
func heldEnv(t *testing.T) *testEnv {
	l := populatedEnv(t)
	l.upgrade()
	l.backUpAs("held")
	l.mustApply("user:root",
		&command.ProtectBackup{ID: "held", Hold: &fsm.Hold{Until: l.now.Add(year / 4), Reason: "law"}},
		apiToken("old"))

	return l
}

// backUpAs runs backups of the task t1.
func (l *testEnv) backUpAs(ids ...string) {
	for _, id := range ids {
		l.run(id, "t1")
		l.mustApply("node:b1", &command.FinishBackup{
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
	before := l.view()

	l.skip(2 * year)
	l.expect("plan:retain", remove, fsm.Conflict, "on hold")
	l.expect("user:root", remove, fsm.Conflict, "on hold")
	l.backUpAs("later")
	l.mustApply("user:root", apiToken("new"))

	for _, old := range before.List() {
		_ = old.Each(func(row any) error {
			id := reflect.ValueOf(row).Elem().FieldByName("ID").String()
			if _, _, ok := l.view().TableNamed(old.Name()).Lookup(id); !ok {
				t.Errorf("row %s of %s was dropped", id, old.Name())
			}
			return nil
		})
	}

	l.expect("user:root", &command.ConfirmTime{Time: before.At}, fsm.Conflict, "set the clock that is wrong")
	l.mustApply("user:root", &command.ConfirmTime{Time: l.now}, remove, apiToken("newer"))
	if l.view().Tokens.Has("old") {
		t.Error("the expired token stays after the confirmation")
	}
}

func TestSmallStepsAddUp(t *testing.T) {
	for pause, want := range map[time.Duration]bool{time.Minute: true, time.Hour: true, 24 * time.Hour: false} {
		l := heldEnv(t)
		for range 10 {
			l.now = l.now.Add(pause)
			l.skip(20 * time.Minute)
		}

		if got := l.view().Clock().Unconfirmed(); got != want {
			t.Errorf("with %v between the steps, the time is unconfirmed: %v", pause, got)
		}
	}
}

func TestTimeComesBack(t *testing.T) {
	for _, confirmed := range []bool{false, true} {
		l := heldEnv(t)
		const held = "held"
		before := l.view()

		l.skip(year)
		if confirmed {
			l.mustApply("user:root", &command.ConfirmTime{Time: l.now})
		}
		l.backUpAs("z", "y")
		l.mustApply("user:root", apiToken("new"))

		l.now = l.now.Add(-year)
		l.backUpAs("x", "w")
		l.expect("user:root", &command.DeleteBackup{ID: held, Job: "forget-held"}, fsm.Conflict, "on hold")
		order := backupIDs(l.view())
		if want := []string{"w", "x", "y", "z", held}; !slices.Equal(order[:5], want) {
			t.Errorf("the backups are in the order %v, want %v", order, want)
		}

		if confirmed {
			l.expect("plan:clock", &command.UnskipTime{}, fsm.Conflict, "not ahead by skipped time")
			l.mustApply("user:root", &command.ConfirmTime{Time: l.now})
		} else {
			l.mustApply("plan:clock", &command.UnskipTime{})
		}

		v := l.view()
		if v.At != l.now || !v.TimeIsSure(l.now) {
			t.Errorf("the cluster's time is %s at %s: %+v", v.At, l.now, v.Clock())
		}

		got := backupIDs(v)
		if !slices.Equal(got, order) || v.GoodBackups("t1")[0].FinishedAt > l.now {
			t.Errorf("the backups were %v, and are %v", order, got)
		}
		if was, _ := before.Backups.Get(held); *l.backup(held).Hold != *was.Hold {
			t.Errorf("the hold was changed to %+v", l.backup(held).Hold)
		}
		if token, _ := v.Tokens.Get("new"); token.ExpiresAt.Sub(l.now).Round(time.Hour) != 30*24*time.Hour {
			t.Errorf("a token for 30 days expires at %s", token.ExpiresAt)
		}

		_, broken := v.VerifyChain()
		if broken != "" || l.replay().Now().Digest() != v.Digest() {
			t.Errorf("the audit trail is broken at %q, or a replica differs", broken)
		}

		checkInvariants(l)
	}
}

func backupIDs(v *fsm.View) (newestFirst []string) {
	for _, b := range v.GoodBackups("t1") {
		newestFirst = append(newestFirst, b.ID)
	}
	return newestFirst
}
