package machine

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

func init() {
	addGoldenStep("reads", func(l *testEnv) {
		l.mustApply("user:root", &command.AddServer{
			ID:          "v-read",
			Name:        "sesam-read",
			Address:     "https://sesam-read:11401",
			Account:     "bcm",
			Password:    []byte("sealed"),
			Fingerprint: finger,
		})

		l.mustApply("plan:sync", &command.AssignMonitor{ID: "v-read", To: "m1"})
		l.mustApply("node:m1", &command.ObserveServer{ID: "v-read"}, &command.ConfirmRead{ID: "v-read"})
		s, _ := l.view().Servers.Get("v-read")
		l.mustApply("plan:sync", &command.MarkUnread{ID: "v-read", ReadAt: s.ReadAt})
	})
}

// syncedEnv returns a managed server that has got the user ada with her password.
func syncedEnv(t *testing.T, policy fsm.DriftPolicy) *testEnv {
	l := serverEnv(t)
	l.upgrade()
	l.mustApply("user:root",
		&command.UpdateServer{ID: "v1", Mode: ptr(fsm.Managed), Policy: &policy},
		&command.CreateUser{
			ID:       "ada",
			Name:     "ada",
			Password: "hash",
			Secret:   []byte("sealed"),
		})

	l.sync("first")
	l.mustApply("plan:sync", &command.MarkInSync{ID: "v1", Revision: sesamsync.Revision(l.view().Tables)})
	l.seeAda("r-ada", 100, true)

	return l
}

func (l *testEnv) seeAda(id string, changed table.Time, enabled bool) {
	l.observe(fsm.ServerUser, fsm.Observed{
		Name:    "ada",
		Remote:  id,
		Changed: changed,
		Facts:   fsm.Facts{Enabled: enabled},
	})
}

func (l *testEnv) lacksPassword(user string) bool {
	_, lost := sesamsync.UsersLackingPassword(l.view().Tables, "v1")
	return slices.Contains(lost, user)
}

func TestLostPasswordsAreNoticed(t *testing.T) {
	gone := &command.ObserveObjects{Server: "v1", Kind: fsm.ServerUser, Gone: []string{"ada"}}
	for name, c := range map[string]struct {
		do   func(l *testEnv)
		lost bool
	}{
		"nothing has changed":      {func(l *testEnv) { l.seeAda("r-ada", 100, true) }, false},
		"disabled on the server":   {func(l *testEnv) { l.seeAda("r-ada", 200, false) }, false},
		"our change, seen late":    {func(l *testEnv) { l.sendUnseen(); l.seeAda("r-ada", 200, true) }, false},
		"an older image":           {func(l *testEnv) { l.seeAda("r-ada", 50, true) }, true},
		"reset on the server":      {func(l *testEnv) { l.seeAda("r-ada", 200, true) }, true},
		"replaced on the server":   {func(l *testEnv) { l.seeAda("other", 200, false) }, true},
		"deleted and made again":   {func(l *testEnv) { l.mustApply("node:m1", gone); l.sync("again") }, true},
		"reset without the secret": {func(l *testEnv) { l.setPassword("ada", nil) }, true},
	} {
		t.Run(name, func(t *testing.T) {
			l := syncedEnv(t, fsm.RepairDrift)
			if c.do(l); l.lacksPassword("ada") != c.lost {
				t.Fatalf("the password counts as lost: got %v", !c.lost)
			}

			l.setPassword("ada", []byte("new"))
			l.sync("new")
			if all, _ := sesamsync.UsersLackingPassword(l.view().Tables, "v1"); slices.Contains(all, "ada") {
				t.Error("the password is missing after it was set again")
			}
		})
	}
}

// sendUnseen sends a new password of ada in an order after which the server can't be read.
func (l *testEnv) sendUnseen() {
	l.setPassword("ada", []byte("unseen"))
	l.mustApply("plan:sync",
		&command.CreateSync{
			ID:       "unseen",
			Server:   "v1",
			Revision: sesamsync.Revision(l.view().Tables),
			Steps:    sesamsync.Differences(l.view(), l.server()),
		},
		&command.AssignJob{ID: "unseen", From: fsm.Queued, Node: "m1"})
	l.mustApply("node:m1", &command.FinishJob{ID: "unseen", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}})
}

func (l *testEnv) setPassword(user string, sealed []byte) {
	l.mustApply("user:root", &command.UpdateUser{ID: user, Password: ptr("other"), Secret: sealed})
}

func TestEarlierUsersLackTheirPasswords(t *testing.T) {
	l := syncedEnv(t, fsm.RepairDrift)

	// The cluster has created adm on the server, op was there before, and root is the server's own.
	for user, want := range map[string]bool{"adm": true, "op": true, "root": false} {
		if got := l.lacksPassword(user); got != want {
			t.Errorf("the server lacks the password of %s: got %v, want %v", user, got, want)
		}
	}
}

func TestDisablingAgainOverrulesDrift(t *testing.T) {
	l := syncedEnv(t, fsm.ReportDrift)
	disable := &command.UpdateUser{ID: "ada", Enabled: ptr(false)}
	l.mustApply("user:root", disable)
	l.sync("disable")

	l.seeAda("r-ada", 200, true)
	steps := sesamsync.Differences(l.view(), l.server())
	l.mustApply("plan:sync", &command.RecordDrift{
		ID:       "v1",
		Drift:    fsm.Drift(steps),
		Revision: sesamsync.Revision(l.view().Tables),
	})

	for _, want := range []int{0, 1} {
		if got := sesamsync.ClusterChanges(l.view().Tables, l.server(), steps); len(got) != want {
			t.Errorf("got the changes %+v, want %d", got, want)
		}
		l.mustApply("user:root", disable)
	}
}

func TestAccountsOfServersAreNoNamesForUsers(t *testing.T) {
	l := serverEnv(t)
	for _, name := range []string{"Administrator", "SESAM", "bcm"} {
		err := CheckLookalikeName(l.view(), &command.CreateUser{ID: "new", Name: name})
		if fsm.CodeOf(err) != fsm.Invalid {
			t.Errorf("%s: got %v, want a refusal", name, err)
		}
	}
}
