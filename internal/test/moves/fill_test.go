package moves_test

import (
	"maps"
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/internal/test/sesamgrid"
)

const (
	password = "Password-1"
	stranger = "olga" // has an account only on B

	oracleTask = "erp-rman" // has no event
)

// people has the groups of each person.
var people = map[string][]any{
	"otto":   {"OPERATOR"},
	"tina":   {"OPERATOR", "temps"},
	"ada":    {"ADMIN"},
	"rosa":   {"RESTORE"},
	"rita":   {"RESTORE", "temps"},
	"bert":   {"BACKUP"},
	stranger: {"OPERATOR"},
}

// sometimes is false for the plain servers.
func (w *world) sometimes() bool { return w.seed != 0 && w.random.IntN(2) == 0 }

func (w *world) fill() {
	w.a, w.b = w.addServer("A"), w.addServer("B")
	w.b.add("users", body{"name": stranger, "groups": people[stranger], "password": password})
	w.takeOver(w.a, w.b)
	w.addPeople()

	w.fillSource(w.a)
	w.varySource(w.a)
	w.fillTarget(w.b)
	w.a.logIn()
	w.b.logIn()
	w.restart(0)

	w.history = nil
	w.follow(w.a, "erp")
}

func (w *world) addServer(name string) *server {
	s := &server{}
	s.install(name, sesamgrid.AllGuesses(!strings.Contains(w.strict, name)))
	w.servers[name] = s
	w.run(s.AddCommand())

	return s
}

func (w *world) takeOver(servers ...*server) {
	w.rest()
	for _, s := range servers {
		w.run(&command.UpdateServer{ID: s.Name, Mode: new(fsm.Managed), TakeOver: true})
	}
	w.rest()
}

// third adds the empty server C.
func (w *world) third() *server {
	c := w.addServer("C")
	w.takeOver(c)

	for name := range people {
		if r := c.named("users", name); r != nil { // bcm no longer knows the password
			w.run(&command.UpdateUser{ID: name, Password: new(password), Secret: []byte(password)})
		}
	}

	w.rest()
	c.logIn()

	return c
}

func (w *world) addPeople() {
	ids := map[any]string{"temps": "temps"}
	for id, name := range fsm.PredefinedServerGroups {
		ids[name] = id
	}

	w.run(&command.CreateGroup{ID: "temps", Name: "temps", Rights: []fsm.Right{fsm.DataRead}})
	for _, name := range fsm.Without(slices.Sorted(maps.Keys(people)), []string{stranger}) {
		cmd := &command.CreateUser{
			ID:       name,
			Name:     name,
			Password: password,
			Secret:   []byte(password),
		}
		for _, group := range people[name] {
			cmd.Groups = append(cmd.Groups, ids[group])
		}
		w.run(cmd)
	}

	w.rest()
}

// fillSource lets erp share its location, a task group and the schedules with web.
func (w *world) fillSource(s *server) {
	s.addClient("erp", "GERMANY/MUC")
	s.addClient("web", "GERMANY/MUC")
	s.addSchedule("NIGHT", "DAILY", 22)
	s.addSchedule("WEEKEND", "WEEKLY", 17)
	for _, task := range []string{"erp-db", "erp-files", "web-files"} {
		s.addTask(task)
		s.addSaveset(task)
	}

	s.add("backupgroups", body{"name": "FILES", "tasks": []any{"erp-files", "web-files"}})
	s.addEvent("FILES@NIGHT", "I", "DISK")
	s.addEvent("erp-db@NIGHT", "I", "DISK")
	s.addEvent("erp-db@WEEKEND", "F", "TAPE-A")
	s.setList("clients", "erp", "allow group BACKUP")
	if !w.sometimes() {
		s.setList("locations", "GERMANY", "deny group ADMIN")
	}
}

func (w *world) varySource(s *server) {
	if w.sometimes() {
		s.add("backupgroups", body{"name": "ALL", "tasks": []any{"erp-db", "erp-files"}, "exec": w.sometimes()})
		s.addEvent("ALL@WEEKEND", "F", "TAPE-A")
	}
	if w.sometimes() {
		s.addTask("erp-old")
		s.addEvent("erp-old@NIGHT", "F", "DISK")
		s.set("tasks", "erp-old", "exec", false)
	}
	if w.sometimes() {
		s.addSchedule("OFTEN", "HOURLY", 1)
		s.addEvent("erp-db@OFTEN", "D", "DISK")
		s.set("backupevents", "erp-db@OFTEN", "exec", w.sometimes())
	}
	if w.sometimes() {
		s.setList("locations", "MUC", "allow group RESTORE", "deny group temps")
	}
	if w.sometimes() {
		s.setList("tasks", "erp-db", "allow group BACKUP", "deny group OPERATOR")
	}
	if w.sometimes() {
		s.setList("tasks", "erp-files", "allow group RESTORE")
	}
	if w.sometimes() && w.strict == "" {
		s.setList("clients", "erp", "allow user bert", "deny user otto")
	}
	if w.sometimes() {
		s.addTask(oracleTask)
		s.addSaveset(oracleTask)
		s.startByCommand(oracleTask)
	}
	if w.sometimes() {
		s.migrate("erp-files")
	}
	if w.sometimes() { // its event must not start the task of that name
		s.add("backupgroups", body{"name": "erp-db", "tasks": []any{"web-files"}})
		s.add("backupevents", body{"object": "erp-db", "grpFlag": true, "scheduleName": "NIGHT", "mediaPool": "DISK"})
	}
}

// fillTarget gives the ids and names of the source to other objects.
func (w *world) fillTarget(s *server) {
	s.addClient("mail", "USA/CHI")
	s.addTask("mail-all")
	s.addSaveset("mail-all")
	s.addSchedule("NIGHT", "DAILY", 3)
	s.add("backupgroups", body{"name": "FILES", "tasks": []any{"mail-all"}})
	s.addEvent("FILES@NIGHT", "F", "DISK")

	// Deleted objects have left their lists for the next ids.
	s.setList("clients", "2", "allow group RESTORE")
	s.setList("locations", "3", "allow group RESTORE")

	if w.sometimes() {
		s.addSchedule("WEEKEND", "WEEKLY", 17)
	}
	if w.sometimes() {
		s.addSchedule("NIGHT-A", "DAILY", 4)
	}
	if w.sometimes() {
		s.add("locations", body{"id": int64(9), "name": "GERMANY"})
		s.setList("locations", "GERMANY", "allow group RESTORE", "allow group ADMIN")
	}
	if w.sometimes() {
		s.setList("tasks", "2", "allow group RESTORE")
	}
	if w.sometimes() {
		s.setList("tasks", "erp-db", "allow group RESTORE")
	}
}
