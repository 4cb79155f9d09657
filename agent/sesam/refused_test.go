package sesam_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
)

// refuses makes the server refuse all calls to a path.
func (s *server) refuses(path string) {
	s.t.Helper()
	fault := map[string]any{
		"error_rate":   1,
		"error_status": http.StatusBadRequest,
		"paths":        []string{"/sep/api/v2/" + path},
	}
	if code := s.call(http.MethodPut, "/sesamsim/v1/faults", fault, nil); code != http.StatusOK {
		s.t.Fatalf("faults: got %d, want %v", code, http.StatusOK)
	}
}

// in reports whether a user is enabled on the server and in exactly these groups.
func (s *server) in(name string, groups ...string) bool {
	s.t.Helper()
	u := s.user(name)
	if u == nil || !u.Enabled {
		return false
	}

	var has []string
	for _, g := range u.Groups {
		has = append(has, g.Name)
	}

	slices.Sort(has)
	return slices.Equal(has, groups)
}

// refusedOf waits until the cluster reports that the server refused a change of a user.
func (c *cluster) refusedOf(name string) {
	c.t.Helper()
	c.until("the refusal is reported", func(v *fsm.View) bool {
		sv, _ := v.Servers.Get("v1")
		return len(sv.Sync.Refused) > 0 && strings.Contains(sv.Sync.Error, "user "+name)
	})
}

// Revoked rights take effect even if a server refuses other changes to the user.
func TestRevocationDespiteRefusal(t *testing.T) {
	t.Parallel()
	no := false
	for name, x := range map[string]struct {
		refuse string // a path
		change func(c *cluster)
		done   func(s *server) bool
	}{
		"disabled, with a weak password": {"", func(c *cluster) {
			hash := "other"
			c.do("user:chief", &command.UpdateUser{ID: "u-eve", Password: &hash, Secret: c.seal("simple")})
			c.refusedOf("eve")
			c.do("user:chief", &command.UpdateUser{ID: "u-eve", Enabled: &no})
		}, func(s *server) bool { return !s.user("eve").Enabled && !s.letsIn("eve", horse) }},
		"fewer rights, with a weak password": {"", func(c *cluster) {
			hash := "other"
			c.do("user:chief", &command.UpdateUser{
				ID:       "u-eve",
				Password: &hash,
				Secret:   c.seal("simple"),
				Groups:   &[]string{fsm.BackupUsers, fsm.RestoreUsers},
			})
		}, func(s *server) bool { return s.in("eve", "BACKUP") }},
		"disabled, in a refused group": {"groups/create", func(c *cluster) {
			c.do("user:chief", &command.CreateGroup{ID: "g1", Name: "Night shift"})
			c.do("user:chief", &command.UpdateUser{ID: "u-eve", Enabled: &no, Groups: &[]string{"Night shift"}})
		}, func(s *server) bool { return !s.user("eve").Enabled }},
		"refused removal": {"users/delete", func(c *cluster) {
			c.do("user:chief", &command.RemoveUser{ID: "u-eve"})
		}, func(s *server) bool { return !s.user("eve").Enabled }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			c := newCluster(t)
			s := startServer(t, "--password-policy=complex")
			c.user("eve", horse, fsm.Operators, fsm.BackupUsers)
			c.add("v1", s)
			c.manage("v1", nil)
			c.inSync("v1")

			if x.refuse != "" {
				s.refuses(x.refuse)
			}

			x.change(c)
			c.until("the right is revoked", func(*fsm.View) bool { return x.done(s) })
			c.refusedOf("eve")
		})
	}
}

// If a server refuses a group, its members and access lists are written without it.
func TestRefusedGroupIsSkipped(t *testing.T) {
	t.Parallel()

	c, s := newCluster(t), startServer(t)
	s.call(http.MethodPost, "/sep/api/v2/clients/create", map[string]any{"name": "web"}, nil)
	c.add("v1", s)
	c.manage("v1", nil)
	c.inSync("v1")
	s.refuses("groups/create")
	c.do("user:chief", &command.CreateGroup{ID: "g1", Name: "Night shift", External: []string{"CN=Night,DC=x"}})
	c.do("user:chief", &command.UpdateGroup{ID: "operators", External: &[]string{"CN=Night,DC=x"}})

	c.do("user:chief", &command.CreateClient{
		ID:         "c1",
		Name:       "web",
		Repository: fsm.NewRepository{ID: "r1", Password: []byte("sealed")},
	})

	c.user("eve", horse, fsm.Operators, "Night shift")
	c.do("user:chief", &command.PutACL{
		Noun:   "clients",
		Object: "web",
		Users:  []string{"eve"},
		Groups: []string{"Night shift"},
	})

	c.until("everything else is written", func(*fsm.View) bool {
		_, gives := s.external("CN=Night,DC=x")
		lists := s.lists()
		return s.in("eve", "OPERATOR") &&
			slices.Equal(gives, []string{"OPERATOR"}) &&
			len(lists) == 1 &&
			strings.Contains(lists[0].Value, `"USER"`)
	})

	c.refusedOf("eve")
	s.call(http.MethodPut, "/sesamsim/v1/faults", map[string]any{}, nil)
	c.inSync("v1")

	if !s.in("eve", "Night shift", "OPERATOR") || !s.letsIn("eve", horse) {
		t.Errorf("after the group was created: %+v", s.user("eve"))
	}
}
