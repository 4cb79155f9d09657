package health_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// runOn puts nodes onto one machine.
func runOn(machine string, nodes ...string) step { return runOnKernel(machine, "one", nodes...) }

func runOnKernel(machine, boot string, nodes ...string) step {
	return func(t *testing.T, env *resttest.Env) {
		for _, id := range nodes {
			m := fsm.Machine{ID: machine, Host: machine, Boot: boot}
			env.Must(t, "node:"+id, &fsm.ClaimNode{ID: id, Instance: id, Machine: m})
		}
	}
}

func savesState(t *testing.T, env *resttest.Env) {
	env.Must(t, "user:admin", &command.ChangeStateCopies{
		Key: &fsm.StateKey{Recipient: "key", Identity: []byte("x"), Secret: []byte("x")},
	})
	env.Must(t, "system:state-copies", &command.RecordStateCopy{
		Recipient: "key",
		Copy:      &fsm.StateCopy{Name: "c1", Bytes: 5, Storages: []string{"n2"}},
	})
}

func TestGridOfOneMachine(t *testing.T) {
	for name, c := range map[string]struct {
		steps         []step
		singleManager string
	}{
		"its state is saved":    {[]step{runOn("nas", "m1", "n1", "n2"), savesState}, "notice"},
		"its keys are unsaved":  {[]step{runOn("nas", "m1", "n1", "n2")}, "warning"},
		"a storage elsewhere":   {[]step{runOn("nas", "m1", "n1"), runOn("box", "n2"), savesState}, "warning"},
		"tasks run elsewhere":   {[]step{runOn("nas", "m1", "n2"), runOn("box", "n1"), savesState}, "warning"},
		"machines are not seen": {[]step{savesState}, "warning"},
	} {
		t.Run(name, func(t *testing.T) {
			env := resttest.Populated(t)
			env.ThreeManagers(0)
			env.ClusterStatus.Members = env.ClusterStatus.Members[:1]
			for _, do := range c.steps {
				do(t, env)
			}

			alerts := env.Alerts(t)
			if !slices.Contains(alerts, c.singleManager+" single_manager") {
				t.Errorf("got %q, want single_manager as a %s", alerts, c.singleManager)
			}
		})
	}
}

func TestKeysOnOneDiskAreAtRisk(t *testing.T) {
	tick := func(_ *testing.T, env *resttest.Env) { env.Tick(time.Second) }
	second := func(t *testing.T, env *resttest.Env) {
		env.Admit(t, "m2", "manager-2", fsm.RoleManager)
		if m, _ := env.Current().Nodes.Get("m2"); m.Status != fsm.Online {
			env.Must(t, "plan:members", &command.MarkNode{ID: m.ID, From: m.Status, To: fsm.Online})
		}
	}
	setsPassphrase := func(t *testing.T, env *resttest.Env) {
		key := &fsm.StateKey{Recipient: "key", Identity: []byte("x"), Secret: []byte("x")}
		env.Must(t, "user:admin", &command.ChangeStateCopies{Key: key})
	}

	for name, c := range map[string]struct {
		steps []step
		want  string
	}{
		"no passphrase":             {[]step{runOn("nas", "m1")}, "set a passphrase"},
		"no copy yet":               {[]step{runOn("nas", "m1"), setsPassphrase}, "until the state is copied"},
		"a copy":                    {[]step{runOn("nas", "m1"), tick, savesState}, ""},
		"two managers on a machine": {[]step{second, runOn("nas", "m1", "m2")}, "set a passphrase"},
		"managers on two machines":  {[]step{second, runOn("nas", "m1"), runOnKernel("box", "two", "m2")}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			env := resttest.Populated(t)
			if m, _ := env.Current().Nodes.Get("m1"); m.Status != fsm.Online {
				env.Must(t, "plan:members", &command.MarkNode{ID: m.ID, From: m.Status, To: fsm.Online})
			}
			for _, do := range c.steps {
				do(t, env)
			}

			got := env.Ask(t, "GET", "/v1/protection", "").Body.String()
			if strings.Contains(got, `"code":"keys"`) != (c.want != "") || !strings.Contains(got, c.want) {
				t.Errorf("got %s, want a gap with %q", got, c.want)
			}
		})
	}
}

func TestGridWithoutStoragesIsNotLateWithItsState(t *testing.T) {
	env := resttest.Populated(t)
	key := &fsm.StateKey{Recipient: "key", Identity: []byte("x"), Secret: []byte("x")}
	env.Must(t, "user:admin", &command.ChangeStateCopies{Key: key}, &command.RemoveNode{ID: "n2", Force: true})
	env.Tick(5 * time.Hour)

	alerts := env.Alerts(t)
	if !slices.Contains(alerts, "notice no_state_copies") || slices.Contains(alerts, "critical state_copy_overdue") {
		t.Errorf("got %q, want only a notice about the copies of the state", alerts)
	}
}
