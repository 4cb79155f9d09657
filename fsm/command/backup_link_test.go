package command_test

import (
	"fmt"
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

// backUpThroughLink finishes a backup of a task on b1 whose first path has led to a target, and returns it.
func backUpThroughLink(env *fsmtest.Env, task, target string) *fsm.Backup {
	t, _ := env.View().Tasks.Get(task)
	id := fmt.Sprint("linked-", env.View().Index)

	env.MustApply("user:root", &command.CreateBackup{ID: id, Task: task})
	assignToB1(env, id)
	env.MustApply("node:b1", &command.FinishBackup{ID: id, Attempt: 1, Outcome: fsm.Outcome{
		Status:   fsm.Succeeded,
		Snapshot: id,
		Stats:    fsm.Stats{Files: 1, Bytes: 1},
		Links:    fsm.ResolvedPaths{{Path: t.Source.Paths[0], Target: target}},
	}})

	return env.Backup(id)
}

func TestUpgradeDeclaresWhatWasTrusted(t *testing.T) {
	for name, c := range map[string]struct {
		path    string
		targets []string
		want    []string
	}{
		"a plain link": {"/data/a", []string{"/mnt/disk/a"}, []string{"/mnt/disk/a"}},
		"releases": {
			"/web/current", []string{"/web/releases/1", "/web/releases/2"}, []string{"/web/releases"},
		},
		"beside current":       {"/web/app/current", []string{"/web/app/v1"}, []string{"/web/app"}},
		"beside other sites":   {"/web/www/shop", []string{"/web/www/shop-1"}, []string{"/web/www/shop-1"}},
		"a link in doubt":      {"/data/a", []string{"/mnt/disk/a", "/mnt/disk/b"}, []string{"/mnt/disk/a"}},
		"only a link in doubt": {"/data/a", []string{"/etc"}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			env := fsmtest.AtFormat(t, fsm.Previous)
			env.AddKeyedClient()
			task := newTaskOn("linked", "b1")
			task.Source.Paths = []string{c.path}
			env.MustApply("user:root", task)

			var before []*fsm.Backup
			for _, target := range c.targets {
				before = append(before, backUpThroughLink(env, "linked", target))
			}

			env.Upgrade()
			if client, _ := env.View().Clients.Get(before[0].Client); !slices.Equal(client.Folders, c.want) {
				t.Errorf("got the folders %q, want %q", client.Folders, c.want)
			}

			for i, old := range before {
				kept, next := env.Backup(old.ID), backUpThroughLink(env, "linked", c.targets[i])
				if !slices.Equal(kept.Escapes(), old.Escapes()) || !slices.Equal(next.Escapes(), old.Escapes()) {
					t.Errorf("got the escapes %v, and %v in the next backup, want %v",
						kept.Escapes(), next.Escapes(), old.Escapes())
				}
			}
		})
	}
}

func TestMachineThatHasGoneOffNeedsOneAcceptance(t *testing.T) {
	env := fsmtest.Populated(t)
	env.AddKeyedClient()
	task := newTaskOn("guest", "b1")
	task.Source = fsm.Source{VM: "guest"}
	env.MustApply("user:root", task)

	backUp := func(id string, isOff bool) (isAtRisk bool) {
		cursor := &fsm.Cursor{Kind: fsm.VMSource, HasGoneOff: isOff, Sizes: []fsm.PathSize{{Path: "vda", Bytes: 1}}}
		if isOff {
			cursor.Risk = "it is off"
		}

		env.MustApply("user:root", &command.CreateBackup{ID: id, Task: "guest"})
		assignToB1(env, id)
		env.MustApply("node:b1", &command.StartBackup{ID: id, Attempt: 1}, &command.FinishBackup{
			ID:      id,
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: id, Cursor: cursor},
		})

		return env.Backup(id).Cursor.Risk != ""
	}

	got := []bool{backUp("1", false), backUp("2", true), backUp("3", true)}
	env.MustApply("user:op", &command.AcceptBackup{ID: "2"})
	got = append(got, env.Backup("3").Cursor.Risk != "", backUp("4", true), backUp("5", false), backUp("6", true))

	if want := []bool{false, true, true, false, false, false, true}; !slices.Equal(got, want) {
		t.Errorf("got the risks %v, want %v", got, want)
	}
}

func TestChangesOfPeopleReachTheCopiesOfTheState(t *testing.T) {
	env := withAgentBesideManager(t)
	key := &fsm.StateKey{Recipient: "key", Identity: []byte("x"), Secret: []byte("x")}
	env.MustApply("user:root", &command.ChangeStateCopies{Key: key})

	for cmd, want := range map[fsm.Command]bool{
		&command.ProtectBackup{ID: "of-manager", Pinned: new(true)}: true,
		&command.UpdateUser{ID: "u-bu", Enabled: new(false)}:        true,
		&command.UpdateTask{ID: "local", Name: new("other")}:        true,
		&command.CreateBackup{ID: "again", Task: "local"}:           false,
	} {
		env.MustApply("user:root", cmd)
		if got := env.View().StateCopies().Needed == env.View().Index; got != want {
			t.Errorf("%T: a copy follows: %v, want %v", cmd, got, want)
		}
	}
}
