package preview_test

import (
	"slices"
	"testing"

	"bcm/api/preview"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

// withListedGroup returns a server on which ada is in Night, a group that the cluster has put on the list of web.
func withListedGroup(t *testing.T) *fsmtest.Env {
	env := fsmtest.WithSyncedUser(t, fsm.RepairDrift)
	env.MustApply("user:root",
		&command.CreateGroup{ID: "night", Name: "Night", Rights: []fsm.Right{fsm.DataRead}},
		&command.UpdateUser{ID: "ada", Groups: &[]string{"night"}},
		&command.PutACL{Noun: "clients", Object: "web", Groups: []string{"night"}})
	env.Sync("group")
	env.Sync("list")

	return env
}

func TestLimitedGroupIsPreviewedAsItEnds(t *testing.T) {
	for name, c := range map[string]struct {
		ownList []string // the entries of a list that the cluster hasn't written
		losses  []string
		stays   bool
	}{
		"only the cluster lists it": {losses: []string{"access to clients/web", "group Night", "role ReadOnly"}},
		"the server lists it too":   {[]string{"GROUP/Night"}, []string{"access to clients/web"}, true},
		"a list can't be read":      {[]string{fsm.UnreadableList}, []string{"access to clients/web"}, true},
	} {
		t.Run(name, func(t *testing.T) {
			env := withListedGroup(t)
			own := fsm.Facts{Enabled: true, Rights: c.ownList}
			env.Observe(fsm.ServerACL, fsm.Observed{Name: "tasks/mail", Facts: own})

			before, limit := env.View(), command.LimitChange{Clients: &[]string{"web"}}
			env.MustApply("user:root", &command.UpdateGroup{ID: "night", Limit: limit})

			root, _ := before.Users.Named("root")
			call := &rest.Call{View: env.View(), User: root, Access: before.Access(root)}
			changes := preview.Between(call, before, env.View())
			if len(changes) != 1 || !slices.Equal(changes[0].Losses, c.losses) {
				t.Errorf("got %+v, want that ada loses %q", changes, c.losses)
			}

			env.Sync("limit")
			if deletes := slices.Contains(env.Steps(), "remove group Night"); deletes == c.stays {
				t.Errorf("the second round has the steps %q", env.Steps())
			}
		})
	}
}
