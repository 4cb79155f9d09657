package sesam_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
)

// externalGroup is a directory group on a server.
type externalGroup struct {
	ID         int64
	ExternalID string
	Enabled    bool
}

func (s *server) external(name string) (found *externalGroup, gives []string) {
	s.t.Helper()
	var all []externalGroup
	s.call(http.MethodGet, "/sep/api/v2/externalgroups", nil, &all)

	for i := range all {
		if all[i].ExternalID != name {
			continue
		}

		found = &all[i]
		var answer json.RawMessage
		if s.call(
			http.MethodGet,
			fmt.Sprintf("/sep/api/v2/externalgroups/%d/groups", found.ID),
			nil,
			&answer,
		) == http.StatusNotFound {
			return nil, nil // removed just now
		}

		var groups []struct{ Name string }
		if err := json.Unmarshal(answer, &groups); err != nil {
			s.t.Fatalf("groups of %s: %s", name, answer)
		}

		for _, g := range groups {
			gives = append(gives, g.Name)
		}
	}

	slices.Sort(gives)
	return found, gives
}

func TestExternalGroupsAreSynced(t *testing.T) {
	t.Parallel()
	for _, release := range []string{"5.1", "5.2"} {
		t.Run(release, func(t *testing.T) {
			c, s := newCluster(t), startServer(t, "--release", release)
			var theirs externalGroup
			s.call(http.MethodPost, "/sep/api/v2/externalgroups/create",
				map[string]any{"externalId": "theirs", "enabled": true}, &theirs)

			s.call(
				http.MethodPost,
				fmt.Sprintf("/sep/api/v2/externalgroups/%d/groups", theirs.ID),
				[][]string{{"BACKUP", "RESTORE"}},
				nil,
			)

			c.add("v1", s)
			c.do("user:chief", &command.CreateGroup{ID: "g1", Name: "Night shift", External: []string{"CN=Ops,DC=x"}})
			c.do("user:chief", &command.UpdateGroup{ID: "operators", External: &[]string{"CN=Ops,DC=x"}})
			c.manage("v1", func(u *command.UpdateServer) { u.TakeOver = true })
			c.holds("CN=Ops,DC=x", fsm.HeldTakeOver)
			c.take(fsm.ServerExternal, "CN=Ops,DC=x", fsm.OriginCluster)
			c.inSync("v1")

			ops, gives := s.external("CN=Ops,DC=x")
			switch {
			case ops == nil:
				t.Fatal("created: ops is nil, want a value")
			case !ops.Enabled:
				t.Fatal("created: ops.Enabled = false, want true")
			case !slices.Equal(gives, []string{"Night shift", "OPERATOR"}):
				t.Fatalf("created: gives = %q, want %q", gives, []string{"Night shift", "OPERATOR"})
			}
			if _, gives := s.external("theirs"); !slices.Equal(gives, []string{"BACKUP", "RESTORE"}) {
				t.Errorf("after the takeover: got %q, want %q", gives, []string{"BACKUP", "RESTORE"})
			}

			s.call(
				http.MethodPost,
				fmt.Sprintf("/sep/api/v2/externalgroups/%d/groups", ops.ID),
				[][]string{{"SUPERUSER"}},
				nil,
			)

			c.until("its groups are repaired", func(*fsm.View) bool {
				_, gives := s.external("CN=Ops,DC=x")
				return slices.Equal(gives, []string{"Night shift", "OPERATOR"})
			})

			s.call(http.MethodPost, "/sep/api/v2/externalgroups/create",
				map[string]any{"externalId": "intruders", "enabled": true}, nil)
			c.until("a group created on the server is disabled", func(*fsm.View) bool {
				g, _ := s.external("intruders")
				return g != nil && !g.Enabled
			})

			c.do("user:chief", &command.UpdateGroup{ID: "operators", External: &[]string{}})
			c.do("user:chief", &command.UpdateGroup{ID: "g1", External: &[]string{}})
			c.until("a removed group is removed there", func(*fsm.View) bool {
				g, _ := s.external("CN=Ops,DC=x")
				return g == nil
			})
		})
	}
}

type credential struct {
	ID                                                                         int64
	Name, Type, Path, HostName, AccessName, PublicKey, OSAccessName, StoreName string
	Enabled                                                                    bool
	Rank                                                                       int
	Secret                                                                     *string
	Mtime                                                                      int64
}

func (s *server) credential(name string) *credential {
	s.t.Helper()
	var all []credential
	s.call(http.MethodGet, "/sep/api/v2/credentials", nil, &all)

	for i := range all {
		if all[i].Name == name {
			return &all[i]
		}
	}

	return nil
}

// A credential is written to the servers that should have it, and its secret only once.
func TestCredentialsAreSynced(t *testing.T) {
	t.Parallel()
	for _, release := range []string{"5.1", "5.2"} {
		t.Run(release, func(t *testing.T) {
			c, s := newCluster(t), startServer(t, "--release", release)
			s.call(http.MethodPost, "/sep/api/v2/credentials/create",
				map[string]any{"name": "store", "type": "AWS S3", "secret": "theirs"}, nil)
			c.add("v1", s)
			c.manage("v1", nil)
			c.inSync("v1")

			c.do("user:chief", &command.CreateCredential{
				ID:     "cr1",
				Name:   "ldap",
				Sealed: c.seal("open sesame"),
				Directory: fsm.Directory{
					Type:     fsm.LDAP,
					URL:      "ldaps://ldap:636",
					UserBase: "ou=people",
					Base:     "ou=groups",
					Manager:  "cn=bcm",
					Rank:     2,
				},
			})

			c.inSync("v1")
			if s.credential("ldap") != nil {
				t.Fatal("it was written to a server that should not have it")
			}

			c.do("user:chief", &command.UpdateCredential{ID: "cr1", Servers: &[]string{"*"}})
			c.inSync("v1")
			got := s.credential("ldap")
			switch {
			case got == nil:
				t.Fatal("on the server: got is nil, want a value")
			case got.Type != "LDAP":
				t.Fatalf("on the server: got.Type = %q, want LDAP", got.Type)
			case got.Path != "ldaps://ldap:636":
				t.Fatalf("on the server: got.Path = %q, want ldaps://ldap:636", got.Path)
			case got.AccessName != "ou=people":
				t.Fatalf("on the server: got.AccessName = %q, want %q", got.AccessName, "ou=people")
			case got.PublicKey != "ou=groups":
				t.Fatalf("on the server: got.PublicKey = %q, want %q", got.PublicKey, "ou=groups")
			case got.OSAccessName != "cn=bcm":
				t.Fatalf("on the server: got.OSAccessName = %q, want %q", got.OSAccessName, "cn=bcm")
			case got.Rank != 2:
				t.Fatalf("on the server: got.Rank = %v, want 2", got.Rank)
			case !got.Enabled:
				t.Fatal("on the server: got.Enabled = false, want true")
			}

			first, _ := c.view().Credentials.Get("cr1")
			sv, _ := c.view().Servers.Get("v1")
			if sv.SecretVersions["cr1"] != first.Version {
				t.Errorf("its secret was not written: got %v, want cr1 %v", sv.SecretVersions, first.Version)
			}

			s.call(http.MethodPost, "/sep/api/v2/credentials/update",
				map[string]any{"id": got.ID, "enabled": false, "storeName": "(a=b)"}, nil)
			c.holds("ldap", fsm.HeldDisabled)
			c.take(fsm.ServerCredential, "ldap", fsm.OriginCluster)
			c.until("drift is repaired", func(*fsm.View) bool { return s.credential("ldap").Enabled })

			if s.credential("ldap").StoreName != "(a=b)" {
				t.Error("a member unknown to the cluster was changed")
			}

			c.do("user:chief", &command.UpdateCredential{ID: "cr1", Sealed: c.seal("another")})
			c.until("a new secret is written", func(v *fsm.View) bool {
				row, _ := v.Credentials.Get("cr1")
				sv, _ := v.Servers.Get("v1")
				return row.Version != first.Version && sv.SecretVersions["cr1"] == row.Version
			})

			c.inSync("v1")
			mtime := s.credential("ldap").Mtime
			c.do("user:chief", &command.CreateGroup{ID: "g1", Name: "Other"}) // triggers a comparison
			c.inSync("v1")

			if s.credential("ldap").Mtime != mtime {
				t.Error("it was written again without a change")
			}

			c.do("user:chief", &command.RemoveCredential{ID: "cr1"})
			c.until("it is removed there", func(*fsm.View) bool { return s.credential("ldap") == nil })
			if s.credential("store") == nil {
				t.Error("a credential of another type was removed")
			}
		})
	}
}

// list is an access list on a server.
type list struct {
	ID                    int64
	Object, Origin, Value string
}

func (s *server) lists() (all []list) {
	s.t.Helper()
	s.call(http.MethodGet, "/sep/api/v2/acls", nil, &all)
	return all
}

// The cluster manages the access lists of clients, tasks and schedules. Other lists stay
// unchanged, and so do unknown members of entries.
func TestAccessListsOfAllKinds(t *testing.T) {
	t.Parallel()
	for _, release := range []string{"5.1", "5.2"} {
		t.Run(release, func(t *testing.T) {
			c, s := newCluster(t), startServer(t, "--release", release)
			s.call(http.MethodPost, "/sep/api/v2/clients/create", map[string]any{"name": "web"}, nil)
			s.call(http.MethodPost, "/sep/api/v2/backups/createTask",
				map[string]any{"name": "files", "client": "web", "source": "/srv"}, nil)
			s.call(http.MethodPost, "/sep/api/v2/schedules/create", map[string]any{"name": "nightly"}, nil)
			s.call(http.MethodPost, "/sep/api/v2/acls/create",
				map[string]any{"object": "0", "origin": "Locations", "value": "[]"}, nil)

			s.call(http.MethodPost, "/sep/api/v2/acls/create", map[string]any{"object": "1", "origin": "ClientsDao",
				"value": `[{"id":2,"type":"GROUP","permissions":{"allow":"f---"},"note":"keep ` +
					`me"},{"id":3,"type":"GROUP","permissions":{"deny":"f---"}}]`},
				nil)

			c.add("v1", s)
			sv, _ := c.view().Servers.Get("v1")
			if !strings.Contains(sv.MissingCapabilities[fsm.ACLCapability("locations")], "stay unchanged") {
				t.Errorf("the missing capability is not reported: got %v, want %q for access lists",
					sv.MissingCapabilities, "stay unchanged")
			}

			c.do("user:chief", &command.CreateClient{
				ID:         "c1",
				Name:       "web",
				Repository: fsm.NewRepository{ID: "r1", Password: []byte("sealed")},
			})

			c.do("user:chief", &command.CreateSchedule{ID: "s1", Name: "nightly", Cron: "@daily"})
			c.do("user:chief", &command.CreateTask{
				ID:     "t1",
				Name:   "files",
				Client: "web",
				Source: fsm.Source{Paths: []string{"/srv"}},
			})

			c.user("ada", horse, fsm.RestoreUsers)
			c.do("user:chief", &command.PutACL{
				Noun:   "clients",
				Object: "web",
				Users:  []string{"ada"},
				Groups: []string{fsm.Operators},
			})

			c.do("user:chief", &command.PutACL{Noun: "tasks", Object: "files", Groups: []string{fsm.BackupUsers}})
			c.do("user:chief", &command.PutACL{Noun: "schedules", Object: "nightly", Users: []string{"ada"}})
			c.do("user:chief", &command.PutACL{Noun: "repositories", Object: "r1"})
			c.manage("v1", nil)
			c.inSync("v1")

			byOrigin := make(map[string]list)
			for _, l := range s.lists() {
				byOrigin[l.Origin] = l
			}

			if len(byOrigin) != 4 || byOrigin["Locations"].Value != "[]" {
				t.Fatalf("got %+v, want len(byOrigin) 4 and byOrigin.Locations.Value %q", byOrigin, "[]")
			}

			l := byOrigin["ClientsDao"]
			switch {
			case !strings.Contains(l.Value, "keep me"):
				t.Errorf("client: l.Value = %q, want it to contain %q", l.Value, "keep me")
			case !strings.Contains(l.Value, "deny"):
				t.Errorf("client: l.Value = %q, want the denial kept", l.Value)
			case !strings.Contains(l.Value, `"USER"`):
				t.Errorf("client: l.Value = %q, want it to contain %q", l.Value, `"USER"`)
			}

			// in the server's spelling
			for origin, typ := range map[string]string{"TasksDao": "GROUP", "SchedulesDao": "USER"} {
				l := byOrigin[origin]
				if !strings.Contains(l.Value, typ) || !strings.Contains(l.Value, `"f---"`) {
					t.Errorf("%s: got %+v, want %q in Value and %q in Value", origin, l, typ, `"f---"`)
				}
			}

			c.do("user:chief", &command.RemoveACL{Noun: "tasks", Object: "files"})
			c.until("it is removed there", func(*fsm.View) bool { return len(s.lists()) == 3 })
		})
	}
}

// A conflict shows when the object was changed on the server, and by whom if the server says
// so.
func TestConflictShowsTimeOfChange(t *testing.T) {
	t.Parallel()

	c, s := newCluster(t), startServer(t)
	c.user("ada", horse, fsm.Operators)
	c.add("v1", s)
	only := fsm.ReportDrift
	c.manage("v1", func(u *command.UpdateServer) { u.Policy = &only })
	c.inSync("v1")

	before, _ := c.view().RemoteObject("v1", fsm.ServerUser, "ada")
	if before.ChangedBy != fsm.OriginCluster {
		t.Errorf("an object written by the cluster was changed by %q", before.ChangedBy)
	}

	s.call(http.MethodPost, "/sep/api/v2/users/update", map[string]any{"id": s.user("ada").ID, "enabled": false}, nil)
	c.until("a conflict is shown", func(v *fsm.View) bool {
		return sesamsync.SyncConflict(v.Tables, fsm.ServerUser, "ada") != nil
	})

	side := sesamsync.SyncConflict(c.view().Tables, fsm.ServerUser, "ada").Sides[1]
	switch {
	case side.Changed <= before.Changed:
		t.Errorf("side.Changed = %v, want more than %v", side.Changed, before.Changed)
	case side.Changed == 0:
		t.Error("side.Changed is 0, want a value")
	case side.ChangedBy != "":
		t.Errorf("side.ChangedBy = %q, want none", side.ChangedBy)
	}

	c.do("user:chief", &command.ResolveConflict{Kind: fsm.ServerUser, Name: "ada", Winner: fsm.OriginCluster})
	c.until("the one object is repaired", func(*fsm.View) bool { return s.user("ada").Enabled })
	c.inSync("v1")
	s.call(http.MethodPost, "/sep/api/v2/users/update", map[string]any{"id": s.user("ada").ID, "enabled": false}, nil)
	c.until("it differs again", func(v *fsm.View) bool {
		return sesamsync.SyncConflict(v.Tables, fsm.ServerUser, "ada") != nil
	})
	c.do("user:chief", &command.ResolveConflict{Kind: fsm.ServerUser, Name: "ada", Winner: "v1"})
	c.inSync("v1")

	u, _ := c.view().Users.Get("u-ada")
	if u.Enabled || s.user("ada").Enabled {
		t.Error("the cluster did not adopt the server's state")
	}
}
