package command_test

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func TestSitesThatDifferInCaseAreOne(t *testing.T) {
	for _, format := range []int{fsm.Previous, fsm.Version} {
		env := fsmtest.AtFormat(t, format)
		client := slices.Collect(env.View().Clients.All())[0]
		place := fsm.PlacementChange{Storages: fsm.ConstraintChange{Sites: &[]string{"MU\u0308NCHEN", "Bonn"}}}

		env.MustApply("user:root",
			&command.UpdateNode{ID: "s1", Site: new("münchen")},
			&command.UpdateNode{ID: "s1", Site: new("München")}, // its only node may correct the spelling
			&command.UpdateNode{ID: "s2", Site: new("münchen")},
			&command.UpdateClient{ID: client.ID, Placement: place})
		if format < fsm.Version {
			env.Upgrade()
		}

		client, _ = env.View().Clients.Get(client.ID)
		got := append([]string{env.Node("s1").Site, env.Node("s2").Site}, client.Placement.Storages.Sites...)
		if want := []string{"München", "München", "München", "Bonn"}; !slices.Equal(got, want) {
			t.Errorf("format %d: got the sites %q, want %q", format, got, want)
		}

		env.MustApply("user:root", &command.UpdateNode{ID: "s2", Site: new("BONN")})
		if got := env.Node("s2").Site; got != "Bonn" {
			t.Errorf("format %d: got the site %q, want Bonn as in the client's placement", format, got)
		}
	}
}
