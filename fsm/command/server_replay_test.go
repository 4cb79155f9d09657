package command_test

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
)

func TestReplayedTakeOverImportsExternalGroups(t *testing.T) {
	env := withServerBeforePairings(t)
	env.MustApply("node:m1", &command.ObserveObjects{
		Server: "v1",
		Kind:   fsm.ServerExternal,
		Objects: []fsm.Observed{
			{Name: "ops", Remote: "1", Facts: fsm.Facts{Enabled: true, Groups: []string{"OPERATOR", "Tape"}}},
			{Name: "off", Remote: "2", Facts: fsm.Facts{Groups: []string{"OPERATOR"}}}},
	})

	env.MustApply("user:adm", &command.UpdateServer{
		ID:       "v1",
		Mode:     new(fsm.Managed),
		Policy:   new(fsm.AdoptDrift),
		TakeOver: true,
	})

	external := sesamsync.ExternalGroups(env.View().Tables)
	if !slices.Equal(external["ops"], []string{"OPERATOR", "Tape"}) || external["off"] != nil {
		t.Fatalf("taken over: got %v, want ops %q and no off", external, []string{"OPERATOR", "Tape"})
	}

	env.Sync("s1")
	env.MustApply("plan:sync", &command.MarkInSync{ID: "v1", Revision: sesamsync.Revision(env.View().Tables)})
	env.MustApply("node:m1", &command.ObserveObjects{
		Server: "v1",
		Kind:   fsm.ServerExternal,
		Objects: []fsm.Observed{
			{Name: "ops", Remote: "1", Facts: fsm.Facts{Enabled: true, Groups: []string{"BACKUP"}}},
			{Name: "new", Remote: "3", Facts: fsm.Facts{Enabled: true, Groups: []string{"RESTORE"}}}},
	})

	env.MustApply("plan:sync", &command.AdoptDrift{ID: "v1", Revision: sesamsync.Revision(env.View().Tables)})
	external = sesamsync.ExternalGroups(env.View().Tables)
	if !slices.Equal(external["ops"], []string{"BACKUP"}) || !slices.Equal(external["new"], []string{"RESTORE"}) {
		t.Errorf("adopted: got %v, want ops %q and new %q", external, []string{"BACKUP"}, []string{"RESTORE"})
	}

	other := withServerBeforePairings(t)
	other.MustApply("node:m1", &command.ObserveObjects{
		Server:  "v1",
		Kind:    fsm.ServerExternal,
		Objects: []fsm.Observed{{Name: "root", Facts: fsm.Facts{Enabled: true, Groups: []string{"SUPERUSER"}}}},
	})

	_, err := other.Try("user:adm", &command.UpdateServer{ID: "v1", Mode: new(fsm.Managed), TakeOver: true})
	if fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("an administrator made the members of an external group superusers: got %v, want the code %q",
			err, fsm.Denied)
	}
}
