package rights_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/internal/test/sesamgrid"
	"bcm/internal/test/sesamsim/table"
)

// addServer adds a standalone server with the clients and the directory.
func (w *world) addServer(name string, v variant) *server {
	s, lines := newServer(name, v), len(w.history)
	w.servers = append(w.servers, s)
	w.edit(s, "v2/credentials/create", body{"name": "ldap", "type": "LDAP"})

	for _, client := range clientNames {
		w.edit(s, "v2/clients/create", body{"name": client, "location": 0})
	}

	for id, builtIn := range fsm.PredefinedServerGroups {
		s.named(group, builtIn).owner = id
	}

	s.takeImage()
	w.history = w.history[:lines]
	w.run(fmt.Sprintf("node add %s %+v", name, v), s.AddCommand(), func() {})

	return s
}

// edit sends a request of the server's own administrator, who gives whatever it adds.
func (w *world) edit(s *server, path string, in any) {
	method, content := http.MethodPost, must(json.Marshal(in))
	if in == nil {
		method = http.MethodGet
	}

	status, _, err := s.as(sesamgrid.Admin, sesamgrid.Password)(method, "/sep/api/"+path, string(content))
	check(err)

	added, removed := s.observe(content)
	w.logf("on %s: %s %s: %d", s.name, path, content, status)
	w.logChange(added, removed)
	s.access, s.oldFacts = nil, without(s.oldFacts, removed)

	for _, f := range added {
		w.give(s, f)
	}
}

func (w *world) addAccount(s *server, name string, enabled bool, groups ...string) {
	password := w.unique(passwordPrefix + name)
	w.edit(s, "v2/users/create", body{"name": name, "enabled": enabled, "groups": groups, "password": password})
}

func (w *world) addServerGroup(s *server, name string, roles ...string) {
	w.edit(s, "v2/groups/create", body{"name": name, "rolesList": roles})
}

func (w *world) mapExternal(s *server, name string, groups ...string) {
	one := s.named(external, name)
	if one == nil || one.gone {
		w.edit(s, "v2/externalgroups/create", body{"externalId": name})
	}

	w.edit(s, fmt.Sprintf("v2/externalgroups/%d/groups", s.named(external, name).id), [][]string{groups})
}

func (w *world) update(s *server, one *subject, member string, value any) {
	w.edit(s, "v2/"+tableOf[one.kind]+"/update", body{"id": one.id, member: value})
}

// renameOnServer keeps the owner of a subject. Older formats take a renamed account for a stranger.
func (w *world) renameOnServer(s *server, one *subject) {
	w.rest()
	w.update(s, one, "name", w.unique("renamed"))
	if one.kind == user && w.state.Now().Version() < 16 {
		w.disown(one)
	}

	w.rest()
}

// setEntry gives a subject the entry "allow" or "deny" in a list, or none for "".
func (w *world) setEntry(s *server, name string, who *subject, side string) {
	origin, object, _ := strings.Cut(name, "/")
	path, in := "v2/acls/create", body{"origin": origin, "object": object}
	wanted := entry{json.Number(fmt.Sprint(who.id)), strings.ToUpper(string(who.kind)), map[string]string{side: "f---"}}
	entries := []entry{}

	if list := last(s.Rows("acls"), func(r table.Row) bool { return listName(r) == name }); list != nil {
		path, in["id"] = "v2/acls/update", list.Int("id")
		entries = slices.DeleteFunc(entriesOf(list), func(e entry) bool {
			return e.ID == wanted.ID && e.Type == wanted.Type
		})
	}
	if side != "" {
		entries = append(entries, wanted)
	}

	in["value"] = string(must(json.Marshal(entries)))
	w.edit(s, path, in)
}
