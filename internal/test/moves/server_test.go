package moves_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"bcm/internal/test/sesamgrid"
	"bcm/internal/test/sesamsim"
	"bcm/internal/test/sesamsim/access"
	"bcm/internal/test/sesamsim/api"
	"bcm/internal/test/sesamsim/table"
)

type body = map[string]any

// server has the actions of a server's own administrator.
type server struct {
	*sesamgrid.Server
	diedAt time.Time
	people map[string]access.Identity
}

// install replaces the server with a new one that has only media pools.
func (s *server) install(name string, guesses sesamsim.Guesses) {
	s.Server = must(sesamgrid.NewServer(name, guesses))
	s.endRuns()
	s.add("mediapools", body{"name": "DISK", "eol": int64(30)})
	s.add("mediapools", body{"name": "TAPE-" + name, "eol": int64(365)})
}

// endRuns sets the final states of the next backups.
func (s *server) endRuns(states ...string) {
	s.Results.SetRuns(sesamsim.Runs{RunTime: api.Duration(900 * time.Millisecond), NextFinalStates: states})
}

func (s *server) lack(calls ...api.Lack) { s.SetLacks(sesamsim.Lacks{Calls: calls}) }

// die ends the sessions and the running backups.
func (s *server) die() {
	s.diedAt = time.Now()
	s.Accounts.ExpireSessions(sesamgrid.Admin)
	for _, r := range s.Rows("backups") {
		if r = r.Clone(); r["endAt"] != nil {
			r["endState"] = "CANCELLED"
			s.put("backups", r)
		}
	}
}

func (s *server) comeBack() { s.diedAt = time.Time{} }

func (s *server) change(do func(*table.Tx)) {
	check(s.DB.Change(s.Now(), func(t *table.Tx) error {
		t.Zone = s.Zone
		do(t)
		return nil
	}))
}

func (s *server) add(kind string, in body) (id int64) {
	s.change(func(t *table.Tx) { id = must(t.Create(t.Schema(kind), in)).Int("id") })
	return id
}

func (s *server) put(kind string, r table.Row) {
	s.change(func(t *table.Tx) { t.Put(t.Schema(kind), r) })
}

func (s *server) set(kind, name, member string, value any) {
	r := s.named(kind, name).Clone()
	r[member] = value
	s.put(kind, r)
}

func (s *server) remove(kind, name string) {
	r := s.named(kind, name)
	s.change(func(t *table.Tx) { check(t.Remove(t.Schema(kind), r)) })
}

// named returns a row, or nil. It also takes the path of a location.
func (s *server) named(kind, name string) table.Row {
	for _, r := range s.Rows(kind) {
		if r["name"] == name[strings.LastIndex(name, "/")+1:] {
			return r
		}
	}

	return nil
}

func (s *server) addLocation(path string) (id any) {
	for name := range strings.SplitSeq(path, "/") {
		if s.named("locations", name) == nil {
			s.add("locations", body{"name": name, "parentId": id})
		}
		id = s.named("locations", name)["id"]
	}

	return id
}

func (s *server) addClient(name, location string) {
	s.add("clients", body{"name": name, "location": s.addLocation(location), "operSystem": "LINUX"})
}

// addTask adds a task to the client with which its name begins.
func (s *server) addTask(name string) {
	client, source, _ := strings.Cut(name, "-")
	s.add("tasks", body{"name": name, "client": client, "source": "/" + source})
}

func (s *server) addSaveset(task string) {
	at := s.Now().Add(-time.Hour).UnixMilli()
	s.add("backups", body{
		"task": task, "state": "SUCCESSFUL", "backupLevel": "FULL",
		"startTime": at, "stopTime": at + 1, "dataSize": savesetBytes,
	})
}

// migrate copies the savesets of a task to another pool, and removes the originals.
func (s *server) migrate(task string) {
	for _, r := range s.Rows("backups") {
		if r["task"] == task {
			s.add("backups", body{"task": task, "copyFrom": r["savesetId"], "dataSize": r["dataSize"]})
			s.change(func(t *table.Tx) { t.Drop(t.Schema("backups"), r) })
		}
	}
}

// startByCommand lets a command event start a task every night, as is usual for Oracle.
func (s *server) startByCommand(task string) {
	if s.named("commands", task) == nil {
		s.addSchedule("RMAN", "DAILY", 20)
		s.add("commands", body{"name": task, "command": "sm_cmd backup " + task})
		s.add("commandevents",
			body{"name": task, "object": task, "scheduleName": "RMAN", "clientId": s.named("tasks", task)["client"]})
	}
}

func (s *server) addSchedule(name, period string, hour int64) {
	s.add("schedules", body{"name": name, "pBase": period, "sa": period == "WEEKLY", "startTime": hour * 3_600_000})
}

// addEvent adds an event with the name OBJECT@SCHEDULE.
func (s *server) addEvent(name, level, pool string) {
	object, schedule, _ := strings.Cut(name, "@")
	s.add("backupevents",
		body{"name": name, "object": object, "scheduleName": schedule, "fdiType": level, "mediaPool": pool})
}

// setList gives an object entries such as "deny group temps". The name of a missing object is taken as its key.
func (s *server) setList(kind, name string, entries ...string) {
	if r := s.named(kind, name); r != nil {
		name = fmt.Sprint(r["id"])
	}

	value := []body{}
	for _, e := range entries {
		words := strings.Fields(e)
		id := s.named(words[1]+"s", words[2])["id"]
		value = append(value, body{"id": id, "type": strings.ToUpper(words[1]), "permissions": body{words[0]: "f---"}})
	}

	list := body{"origin": s.DB.Schema(kind).ACLOrigin, "object": name, "value": string(must(json.Marshal(value)))}
	for _, old := range s.Rows("acls") {
		if old["origin"] == list["origin"] && old["object"] == name {
			list["id"] = old["id"]
			s.put("acls", list)
			return
		}
	}

	s.add("acls", list)
}

// logIn identifies the people. If bcm could not create an account, a passing one with the same groups stands in.
func (s *server) logIn() {
	s.people = make(map[string]access.Identity)
	for name, groups := range people {
		isMissing := s.named("users", name) == nil
		if isMissing && name == stranger {
			continue
		}

		if isMissing {
			groups = slices.DeleteFunc(slices.Clone(groups), func(g any) bool {
				return s.named("groups", fmt.Sprint(g)) == nil
			})
			s.add("users", body{"name": name, "groups": groups, "password": password})
		}

		request := &http.Request{Header: http.Header{}}
		request.SetBasicAuth(name, password)
		if s.people[name] = must(s.Accounts.Identify(request)); isMissing {
			s.remove("users", name)
		}
	}
}
