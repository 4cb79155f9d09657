package machine_test

import (
	"context"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
)

// These commands have several errors at once. Replicas store why they refused a command, so
// all of them must report the same error.
func TestRefusalsAreEqualOnAllReplicas(t *testing.T) {
	env := fsmtest.Populated(t)
	long := strings.Repeat("x", 64)
	labels := map[string]string{"a" + long: "", "b" + long: "", "c" + long: "", "d": strings.Repeat("v", 256), "": ""}
	for name, cmd := range map[string]fsm.Command{
		"new client": &command.CreateClient{ID: "c9", Name: "c9", Labels: labels},
		"client":     &command.UpdateClient{ID: "c1", Labels: &labels},
		"node":       &command.UpdateNode{ID: "b1", Labels: &labels},
		"new task": &command.CreateTask{
			ID:          "t9",
			Name:        "t9",
			Client:      "web",
			Source:      fsm.Source{Paths: []string{"/"}},
			TaskOptions: fsm.TaskOptions{Labels: labels},
		},
		"task": &command.UpdateTask{ID: "t1", TaskOptionsChange: fsm.TaskOptionsChange{Labels: &labels}},
		"new server": &command.AddServer{
			ID:      "s9",
			Name:    "s9",
			Address: "https://10.0.0.1:11401",
			Labels:  labels,
		},
		"no such one": &command.UpdateClient{ID: "none", Labels: &labels},
	} {
		e, err := machine.NewEntry(context.Background(), "user:root", cmd)
		if err != nil {
			t.Fatal(err)
		}

		e.At = env.Now
		said, chains := map[string]bool{}, map[string]bool{}
		for range 16 {
			twin := env.Replay()
			out, err := twin.Replay(uint64(len(env.Log))+1, e)
			if err != nil {
				t.Fatal(err)
			}

			_, refused := out.At(0)
			if refused == nil {
				t.Fatalf("%s: not refused", name)
			}

			said[refused.Error()] = true
			chains[string(twin.Now().Events.Last().Chain)] = true
		}

		if len(said) != 1 || len(chains) != 1 {
			t.Errorf("%s: %d refusals and %d audit chains on 16 replicas: got %v, want len(said) 1 and len(chains) 1",
				name, len(said), len(chains), said)
		}
	}
}
