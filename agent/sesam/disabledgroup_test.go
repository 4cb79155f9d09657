package sesam_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
)

// serverGroup is a group on a server.
type serverGroup struct {
	ID      int64
	Name    string
	Enabled bool
}

func (s *server) group(name string) serverGroup {
	s.t.Helper()

	var all []serverGroup
	s.call(http.MethodGet, "/sep/api/v2/groups", nil, &all)
	i := slices.IndexFunc(all, func(g serverGroup) bool { return g.Name == name })
	if i < 0 {
		s.t.Fatalf("the server has no group %s", name)
	}

	return all[i]
}

func (s *server) switchGroup(name string, enabled bool) {
	s.t.Helper()
	change := map[string]any{"id": s.group(name).ID, "enabled": enabled}
	s.call(http.MethodPost, "/sep/api/v2/groups/update", change, nil)
}

// mayList reports whether a user may list the clients of the server.
func (s *server) mayList(user string) bool {
	s.t.Helper()

	req, err := http.NewRequestWithContext(s.t.Context(), http.MethodGet, s.URL+"/sep/api/v2/clients", nil)
	if err != nil {
		s.t.Fatal(err)
	}

	req.SetBasicAuth(user, horse)
	resp, err := s.http.Do(req)
	if err != nil {
		s.t.Fatal(err)
	}
	defer resp.Body.Close()

	return resp.StatusCode == http.StatusOK
}

func (c *cluster) switchGroup(id string, enabled bool) {
	c.t.Helper()
	c.do("user:chief", &command.UpdateGroup{ID: id, Enabled: &enabled})
}

func TestServerFollowsDisabledGroup(t *testing.T) {
	t.Parallel()

	for id, name := range map[string]string{"g1": "Night shift", "operators": "OPERATOR"} {
		t.Run(name, func(t *testing.T) {
			c, s := newCluster(t), startServer(t)
			s.call(http.MethodPost, "/sep/api/v2/clients/create", map[string]any{"name": "web"}, nil)
			c.add("v1", s)
			c.do("user:chief", &command.CreateGroup{ID: "g1", Name: "Night shift", Rights: []fsm.Right{fsm.DataRead}})
			c.do("user:chief", &command.CreateClient{
				ID:         "c1",
				Name:       "web",
				Repository: fsm.NewRepository{ID: "r1", Password: []byte("sealed")},
			})

			c.do("user:chief", &command.PutACL{Noun: "clients", Object: "web", Groups: []string{id}})
			c.user("ada", horse, id)
			c.manage("v1", func(u *command.UpdateServer) { u.Policy = new(fsm.ReportDrift) })
			c.inSync("v1")

			for _, enabled := range []bool{false, true} {
				c.switchGroup(id, enabled)
				c.inSync("v1")

				if got := s.mayList("ada"); got != enabled {
					t.Errorf("the member may list clients: %v, want %v", got, enabled)
				}
				if got := strings.Contains(s.lists()[0].Value, "GROUP"); got != enabled {
					t.Errorf("the group is on the access list: %v, want %v", got, enabled)
				}
				if groups := s.user("ada").Groups; len(groups) != 1 {
					t.Errorf("the member has the groups %v, want only %s", groups, name)
				}
			}
		})
	}
}

func TestDisabledGroupDrifts(t *testing.T) {
	t.Parallel()

	c, s := newCluster(t), startServer(t)
	c.add("v1", s)
	c.do("user:chief", &command.CreateGroup{ID: "g1", Name: "night", Disabled: true})
	c.switchGroup("operators", false)
	c.manage("v1", func(u *command.UpdateServer) { u.Policy = new(fsm.AdoptDrift) })
	c.inSync("v1")

	enableOnServer := func() {
		s.switchGroup("night", true)
		c.until("the drift is left to a person", func(v *fsm.View) bool {
			sv, _ := v.Servers.Get("v1")
			return len(sv.Sync.Drift) == 1
		})
	}

	enableOnServer()
	c.switchGroup("g1", false)
	c.until("disabling it again overrules the drift", func(*fsm.View) bool { return !s.group("night").Enabled })
	c.inSync("v1")

	s.switchGroup("OPERATOR", true)
	c.until("a built-in group is disabled again", func(*fsm.View) bool { return !s.group("OPERATOR").Enabled })
	c.inSync("v1")

	enableOnServer()
	c.do("user:chief", &command.ResolveConflict{Kind: fsm.ServerGroup, Name: "night", Winner: "v1"})
	if g, _ := c.view().Groups.Get("g1"); g.Disabled {
		t.Error("the group is disabled, want it enabled as on the server")
	}
}

func TestTakeOverEnablesNoGroup(t *testing.T) {
	t.Parallel()

	c, s := newCluster(t), startServer(t)
	s.call(http.MethodPost, "/sep/api/v2/groups/create", map[string]any{"name": "theirs", "enabled": false}, nil)
	s.switchGroup("RESTORE", false)
	c.add("v1", s)
	c.manage("v1", func(u *command.UpdateServer) { u.TakeOver = true })
	c.until("the group is taken over", func(v *fsm.View) bool {
		_, ok := v.Groups.Named("theirs")
		return ok
	})

	c.inSync("v1")
	for _, name := range []string{"theirs", "RESTORE"} {
		if s.group(name).Enabled {
			t.Errorf("group %s is enabled on the server, want it to stay disabled", name)
		}
	}
}
