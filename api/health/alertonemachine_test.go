package health_test

import (
	"slices"
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// runOn puts nodes onto one machine.
func runOn(machine string, nodes ...string) step {
	return func(t *testing.T, env *resttest.Env) {
		for _, id := range nodes {
			m := fsm.Machine{ID: machine, Host: machine, Boot: "one"}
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
		runsTasks     bool
	}{
		"its state is saved":    {[]step{runOn("nas", "m1", "n1", "n2"), savesState}, "notice", true},
		"its keys are unsaved":  {[]step{runOn("nas", "m1", "n1", "n2")}, "warning", true},
		"a storage elsewhere":   {[]step{runOn("nas", "m1", "n1"), runOn("box", "n2"), savesState}, "warning", true},
		"tasks run elsewhere":   {[]step{runOn("nas", "m1", "n2"), runOn("box", "n1"), savesState}, "warning", false},
		"machines are not seen": {[]step{savesState}, "warning", false},
	} {
		t.Run(name, func(t *testing.T) {
			env := resttest.Populated(t) // its user ada may create tasks
			env.ThreeManagers(0)
			env.ClusterStatus.Members = env.ClusterStatus.Members[:1]
			for _, do := range c.steps {
				do(t, env)
			}

			alerts := env.Alerts(t)
			if !slices.Contains(alerts, c.singleManager+" single_manager") {
				t.Errorf("got %q, want single_manager as a %s", alerts, c.singleManager)
			}
			if slices.Contains(alerts, "notice manager_runs_tasks manager-1") != c.runsTasks {
				t.Errorf("got %q, want manager_runs_tasks: %t", alerts, c.runsTasks)
			}
		})
	}
}
