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
	env := fsmtest.Populated(t)
	backUpAs(env, "held")
	env.MustApply("user:root",
		&command.ProtectBackup{ID: "held", Hold: &fsm.Hold{Until: env.Now.Add(fsmtest.Year / 4), Reason: "law"}},
		apiToken("old"))

	return env
}

// backUpAs runs backups of the task t1.
func backUpAs(env *fsmtest.Env, ids ...string) {
	for _, id := range ids {
		env.StartTask(id, "t1")
		env.MustApply("node:b1", &command.FinishBackup{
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
	env := heldEnv(t)
	remove := &command.DeleteBackup{ID: "held", Job: "forget-held"}
	before := env.View()

	env.Skip(2 * fsmtest.Year)
	env.Expect("plan:retain", remove, fsm.Conflict, "on hold")
	env.Expect("user:root", remove, fsm.Conflict, "on hold")
	backUpAs(env, "later")
	env.MustApply("user:root", apiToken("new"))

	for _, old := range before.List() {
		_ = old.Each(func(row any) error {
			id := reflect.ValueOf(row).Elem().FieldByName("ID").String()
			if _, _, ok := env.View().TableNamed(old.Name()).Lookup(id); !ok {
				t.Errorf("row %s of %s was dropped", id, old.Name())
			}
			return nil
		})
	}

	env.Expect("user:root", &command.ConfirmTime{Time: before.At}, fsm.Conflict, "set the clock that is wrong")
	env.MustApply("user:root", &command.ConfirmTime{Time: env.Now}, remove, apiToken("newer"))
	if env.View().Tokens.Has("old") {
		t.Error("the expired token stays after the confirmation")
	}
}

func TestSmallStepsAddUp(t *testing.T) {
	for pause, want := range map[time.Duration]bool{time.Minute: true, time.Hour: true, 24 * time.Hour: false} {
		env := heldEnv(t)
		for range 10 {
			env.Now = env.Now.Add(pause)
			env.Skip(20 * time.Minute)
		}

		if got := env.View().Clock().Unconfirmed(); got != want {
			t.Errorf("with %v between the steps, the time is unconfirmed: got %v, want %v", pause, got, want)
		}
	}
}

func TestTimeComesBack(t *testing.T) {
	for _, confirmed := range []bool{false, true} {
		env := heldEnv(t)
		const held = "held"
		before := env.View()

		env.Skip(fsmtest.Year)
		if confirmed {
			env.MustApply("user:root", &command.ConfirmTime{Time: env.Now})
		}
		backUpAs(env, "z", "y")
		silence := &command.SilenceAlert{Alert: "a", Until: env.Now.Add(time.Hour)}
		env.MustApply("user:root", silence)
		env.MustApply("user:root", apiToken("new"))

		env.Now = env.Now.Add(-fsmtest.Year)
		backUpAs(env, "x", "w")
		env.Expect("user:root", &command.DeleteBackup{ID: held, Job: "forget-held"}, fsm.Conflict, "on hold")
		order := backupIDs(env.View())
		if want := []string{"w", "x", "y", "z", held}; !slices.Equal(order[:5], want) {
			t.Errorf("the backups are in the order %v, want %v", order, want)
		}

		if confirmed {
			env.Expect("plan:clock", &command.UnskipTime{}, fsm.Conflict, "not ahead by skipped time")
			env.MustApply("user:root", &command.ConfirmTime{Time: env.Now})
		} else {
			env.MustApply("plan:clock", &command.UnskipTime{})
		}

		v := env.View()
		if v.At != env.Now || !v.TimeIsSure(env.Now) {
			t.Errorf("the cluster's time is %s at %s: %+v", v.At, env.Now, v.Clock())
		}

		got := backupIDs(v)
		if !slices.Equal(got, order) || v.GoodBackups("t1")[0].FinishedAt > env.Now {
			t.Errorf("the backups were %v, and are %v", order, got)
		}
		if was, _ := before.Backups.Get(held); *env.Backup(held).Hold != *was.Hold {
			t.Errorf("the hold was changed to %+v", env.Backup(held).Hold)
		}
		if a, _ := v.KnownAlerts.Get("a"); a.Silence.Until != silence.Until {
			t.Errorf("the end of a silence was changed to %s", a.Silence.Until)
		}
		if token, _ := v.Tokens.Get("new"); token.ExpiresAt.Sub(env.Now).Round(time.Hour) != 30*24*time.Hour {
			t.Errorf("a token for 30 days expires at %s", token.ExpiresAt)
		}

		_, broken := v.VerifyChain()
		if broken != "" || env.Replay().Now().Digest() != v.Digest() {
			t.Errorf("the audit trail is broken at %q, or a replica differs", broken)
		}

		fsmtest.CheckInvariants(env)
	}
}

func backupIDs(v *fsm.View) (newestFirst []string) {
	for _, b := range v.GoodBackups("t1") {
		newestFirst = append(newestFirst, b.ID)
	}
	return newestFirst
}
