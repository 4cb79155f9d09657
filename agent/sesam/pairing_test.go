package sesam_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
)

type members = map[string]any

// post changes the server as its administrator, and returns the id in the answer.
func (s *server) post(call string, body any) int64 {
	s.t.Helper()
	var answer any
	if status := s.call(http.MethodPost, "/sep/api/v2/"+call, body, &answer); status >= 300 {
		s.t.Fatalf("%s: %d %v", call, status, answer)
	}

	object, _ := answer.(members)
	id, _ := object["id"].(float64)
	return int64(id)
}

func (s *server) addUser(name, password string, groups ...string) int64 {
	s.t.Helper()
	return s.post("users/create", members{"name": name, "password": password, "groups": groups})
}

// deny gives a new client a list that denies a group.
func (s *server) deny(client, group string) (entry string) {
	s.t.Helper()
	entry = fmt.Sprintf(`{"id":%d,"type":"GROUP","permissions":{"deny":"f---"},"note":"audit"}`, s.group(group).ID)
	id := s.post("clients/create", members{"name": client, "location": 0})
	s.post("acls/create", members{"object": fmt.Sprint(id), "origin": "Clients", "value": "[" + entry + "]"})

	return entry
}

func (s *server) roles(group string) (names []string) {
	var roles []struct{ Name string }
	s.call(http.MethodGet, fmt.Sprintf("/sep/api/v2/groups/%d/roles", s.group(group).ID), nil, &roles)
	for _, role := range roles {
		names = append(names, role.Name)
	}

	return names
}

func (c *cluster) takeOver(id string, s *server) {
	c.t.Helper()
	c.add(id, s)
	c.manage(id, func(cmd *command.UpdateServer) { cmd.TakeOver = true })
}

// holds waits until the only drift of v1 is a step that waits for that reason.
func (c *cluster) holds(name string, reason fsm.HoldReason) {
	c.t.Helper()
	c.until(name+" waits as "+string(reason), func(v *fsm.View) bool {
		s, _ := v.Servers.Get("v1")
		drift := s.Sync.Drift
		return len(drift) == 1 && drift[0].Name == name && drift[0].Held == reason &&
			len(sesamsync.Differences(v, s)) == 1
	})
}

func (c *cluster) idOf(kind fsm.RemoteKind, name string) string {
	return sesamsync.ObjectNamedLike(c.view().Tables, kind, name)
}

func (c *cluster) take(kind fsm.RemoteKind, name, winner string) {
	c.t.Helper()
	c.do("user:chief", &command.ResolveConflict{Kind: kind, Name: name, Winner: winner})
}

func TestNamesakeWaitsForAPerson(t *testing.T) {
	t.Parallel()

	for _, policy := range []fsm.DriftPolicy{fsm.RepairDrift, fsm.ReportDrift, fsm.AdoptDrift} {
		local := policy == fsm.AdoptDrift
		c, s := newCluster(t), startServer(t)
		s.addUser("Mueller", "the old one", "RESTORE")
		c.add("v1", s)
		c.user("mueller", horse, fsm.Administrators)
		c.manage("v1", func(cmd *command.UpdateServer) { cmd.Policy = &policy })
		c.holds("Mueller", fsm.HeldUnpaired)

		c.take(fsm.ServerUser, "Mueller", fsm.OriginCluster)
		c.holds("Mueller", fsm.HeldUnpaired)
		c.do("user:chief", &command.PairObjects{
			Kind:    fsm.ServerUser,
			Objects: []command.PairingTarget{{Server: "v1", Name: "mueller"}},
			Local:   local,
		})
		c.inSync("v1")

		if !s.letsIn("Mueller", "the old one") || s.letsIn("Mueller", horse) {
			t.Errorf("%s: the account has lost its password", policy)
		}
		if !s.in("Mueller", "RESTORE") || s.user("mueller") != nil {
			t.Errorf("%s: got %+v, want only Mueller, in RESTORE", policy, s.accounts())
		}

		c.do("user:chief", &command.RemoveUser{ID: "u-mueller"})
		c.inSync("v1")
		a := s.user("Mueller")
		if fsm.ValueOf(a).Enabled != local || c.idOf(fsm.ServerUser, "mueller") != "" {
			t.Errorf("%s: after the removal of the user, the account is %+v", policy, a)
		}
	}
}

func TestRepairGivesNothingThatTheServerHasWithdrawn(t *testing.T) {
	t.Parallel()

	c, s := newCluster(t), startServer(t)
	s.post("groups/create", members{"name": "Blocked"})
	s.deny("db-1", "Blocked")
	id := s.addUser("otto", horse, "OPERATOR")
	c.takeOver("v1", s)
	c.inSync("v1")

	s.post("users/update", members{"id": id, "groups": []string{"ADMIN", "Blocked", "OPERATOR"}})
	c.holds("otto", fsm.HeldDenial)
	if !s.in("otto", "Blocked", "OPERATOR") {
		t.Errorf("got %+v, want otto still denied, and no administrator", s.user("otto"))
	}

	c.take(fsm.ServerUser, "otto", "v1")
	c.inSync("v1")
	s.post("users/update", members{"id": id, "enabled": false})
	c.holds("otto", fsm.HeldDisabled)
	c.do("user:chief", &command.RetrySync{IDs: []string{"v1"}})
	c.holds("otto", fsm.HeldDisabled)

	s.post("users/delete", id)
	c.until("the deletion is seen", func(v *fsm.View) bool {
		server, _ := v.Servers.Get("v1")
		return len(server.Sync.Drift) == 1 && server.Sync.Drift[0].Do == fsm.CreateStep
	})

	c.take(fsm.ServerUser, "otto", fsm.OriginCluster)
	c.inSync("v1")
	if !s.in("otto", "Blocked", "OPERATOR") {
		t.Errorf("after the decision: got %+v", s.user("otto"))
	}
}

func TestGroupKeepsItsIdentityAndRoles(t *testing.T) {
	t.Parallel()

	c, s := newCluster(t), startServer(t)
	id := s.post("groups/create", members{"name": "Support", "rolesList": []string{"All"}})
	s.addUser("sam", horse, "Support")
	s.deny("db-1", "Support")
	c.takeOver("v1", s)

	group := c.idOf(fsm.ServerGroup, "Support")
	c.do("user:chief", &command.UpdateGroup{ID: group, Name: new("Desk")})
	c.do("user:chief", &command.CreateGroup{ID: "g-new", Name: "Support", Rights: []fsm.Right{fsm.ClusterRead}})
	c.inSync("v1")
	if s.group("Desk").ID != id || !slices.Equal(s.roles("Desk"), []string{"All"}) || len(s.roles("Support")) > 0 {
		t.Fatalf("got %+v with %v, and the new group with %v", s.group("Desk"), s.roles("Desk"), s.roles("Support"))
	}

	s.call(http.MethodPost, "/sep/api/roleRelations", members{"groupId": s.group("Support").ID, "roleId": 2}, nil)
	s.post("groups/update", members{"id": id, "name": "Hotline"})
	c.until("role and name are repaired", func(*fsm.View) bool {
		return len(s.roles("Support")) == 0 && s.in("sam", "Desk")
	})

	c.do("user:chief", &command.UpdateGroup{ID: group, Limit: command.LimitChange{Clients: &[]string{"db-1"}}})
	c.holds("Desk", fsm.HeldLimited)
	got := s.group("Desk")
	if got.ID != id || !got.Enabled || !s.in("sam", "Desk") {
		t.Errorf("the limited group is %+v, and its member %+v", got, s.user("sam"))
	}
}

func TestListKeepsTheEntriesOfTheServer(t *testing.T) {
	t.Parallel()

	c, s := newCluster(t), startServer(t)
	denial := s.deny("db-1", "OPERATOR")
	c.add("v1", s)
	c.until("the client is listed", func(v *fsm.View) bool {
		return v.RemoteObjects.Has(fsm.RemoteObjectID("v1", fsm.ServerClient, "db-1"))
	})

	c.do("user:chief", &command.PutACL{Noun: "clients", Object: "db-1", Groups: []string{fsm.RestoreUsers}})
	c.manage("v1", func(cmd *command.UpdateServer) { cmd.TakeOver = true })
	c.holds("clients/db-1", fsm.HeldTakeOver)

	for i, cmd := range []fsm.Command{
		&command.ResolveConflict{Kind: fsm.ServerACL, Name: "clients/db-1", Winner: fsm.OriginCluster},
		&command.RemoveACL{Noun: "clients", Object: "db-1"},
	} {
		c.do("user:chief", cmd)
		c.inSync("v1")

		value := s.lists()[0].Value
		if !strings.Contains(value, denial) || strings.Count(value, "allow") != 1-i {
			t.Errorf("after %T: got %s", cmd, value)
		}
	}
}

func TestCreationIsRecognised(t *testing.T) {
	t.Parallel()

	c, s := newCluster(t), startServer(t, "--lacks", `{"calls":[{"paths":["*/create"],"ignore":["id"]}]}`)
	c.takeOver("v1", s)
	c.do("user:chief", &command.CreateGroup{ID: "g1", Name: "Tape"})
	c.user("ada", horse, "Tape")
	c.inSync("v1")
	c.do("user:chief", &command.UpdateUser{ID: "u-ada", Enabled: new(false)})
	c.inSync("v1")

	a := s.user("ada")
	if a.ID > 100 || a.Enabled || len(a.Groups) != 1 {
		t.Errorf("got %+v, want a disabled member of Tape with an id of the server", a)
	}
}

func TestHelpDeskCannotReachHigherAccounts(t *testing.T) {
	t.Parallel()

	c, s := newCluster(t), startServer(t)
	s.post("groups/create", members{"name": "Support", "rolesList": []string{"All"}})
	s.addUser("boss", horse, "SUPERUSER")
	s.addUser("sam", horse, "Support")
	s.addUser("helga", horse, "ADMIN")
	c.do("user:chief", &command.CreateGroup{
		ID:     "desk",
		Name:   "Desk",
		Rank:   50,
		Rights: []fsm.Right{fsm.UsersWrite},
	})
	c.user("helga", horse, "Desk")
	c.takeOver("v1", s)

	for what, cmd := range map[string]fsm.Command{
		"a superuser's password":   &command.UpdateUser{ID: c.idOf(fsm.ServerUser, "boss"), Password: new("x")},
		"the password of a role":   &command.UpdateUser{ID: c.idOf(fsm.ServerUser, "sam"), Password: new("x")},
		"a group with a high role": &command.UpdateUser{ID: "u-helga", Groups: &[]string{"Desk", "Support"}},
		"a group on one server": &command.UpdateUser{
			ID:      "u-helga",
			Servers: &[]command.AccountChange{{Server: "v1", Groups: &[]string{"ADMIN"}}},
		},
		"her namesake": &command.PairObjects{
			Kind:    fsm.ServerUser,
			Objects: []command.PairingTarget{{Server: "v1", Name: "helga"}},
		},
	} {
		if _, err := c.try("user:helga", cmd); fsm.CodeOf(err) != fsm.Denied {
			t.Errorf("%s: got %v, want a denial", what, err)
		}
	}
}
