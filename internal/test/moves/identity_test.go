package moves_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamclient"
	"bcm/internal/test/sesamsim/table"
	"bcm/internal/test/testenv"
)

// chosen is the comment of the one machine that a list and a limit mean. It stays through renames, moves and images.
const chosen = "the chosen machine"

// clientLife is a history of that machine and its namesakes.
type clientLife struct {
	*world
	home   *server
	name   string
	serial int
}

func TestListsAndLimitsStayWithTheirClient(t *testing.T) {
	for seed := *firstSeed; seed < *firstSeed+uint64(testenv.Size(6, 1000)); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { live(t, setting{}, func(w *world) { liveAsClient(w, seed) }) })
	}
}

func liveAsClient(w *world, seed uint64) {
	w.random = rand.New(rand.NewPCG(seed, 0))
	w.isUnjudged = true
	l := &clientLife{world: w, home: w.a, name: "fs"}
	w.b.setList("clients", "2") // what earlier clients have left there is not bcm's
	w.b.setList("locations", "3")
	l.create(w.a, chosen)

	w.run(&command.PutACL{Noun: "clients", Object: "A/fs", Users: []string{"rosa"}})
	w.run(&command.CreateGroup{
		ID:     "desk",
		Name:   "desk",
		Rights: []fsm.Right{fsm.DataRead},
		Limit:  command.LimitChange{Clients: &[]string{"A/fs"}},
	})

	steps := []func(){l.rename, l.replace, l.moveOn, l.reuseName, l.refill, l.revive}
	for range 5 {
		steps[w.random.IntN(len(steps))]()
		w.notice()
		l.judge()
	}
}

func (l *clientLife) other() *server {
	if l.home == l.a {
		return l.b
	}
	return l.a
}

func (l *clientLife) unique(prefix string) string {
	l.serial++
	return fmt.Sprint(prefix, l.serial)
}

func (l *clientLife) create(s *server, comment string) {
	task := l.unique("task")
	s.addClient(l.name, "USA")
	s.set("clients", l.name, "usercomment", comment)
	s.add("tasks", body{"name": task, "client": l.name, "source": "/"})
	s.addEvent(task+"@NIGHT", "F", "DISK")
	l.notice()
}

func (l *clientLife) delete(s *server) {
	l.erase(s)
	l.notice()
}

func (l *clientLife) erase(s *server) {
	client := s.named("clients", l.name)
	if client == nil {
		return
	}

	for _, task := range s.Rows("tasks") {
		if task.Int("client") != client.Int("id") {
			continue
		}

		for _, event := range s.Rows("backupevents") {
			if event["object"] == task["name"] {
				s.change(func(t *table.Tx) { t.Drop(t.Schema("backupevents"), event) })
			}
		}

		s.remove("tasks", task.Text("name"))
	}

	s.remove("clients", l.name)
}

func (l *clientLife) request(to *server) sesamclient.Request {
	r := drain(l.home, to)
	r.From, r.Client = "", fsm.RemoteObjectID(l.home.Name, fsm.ServerClient, l.name)
	r.Choices = []string{sesamclient.RenameTasks}

	return r
}

func (l *clientLife) rename() {
	name := l.unique("fs")
	l.logf("%s is renamed to %s on %s", l.name, name, l.home.Name)
	l.home.set("clients", l.name, "name", name)
	l.name = name
}

// replace renames the client, and gives its name to another machine before bcm reads the server.
func (l *clientLife) replace() {
	oldName := l.name
	l.rename()
	l.logf("%s gets another %s", l.home.Name, oldName)
	l.home.addClient(oldName, "USA")
}

func (l *clientLife) moveOn() {
	if namesake := l.other().named("clients", l.name); namesake.Text("usercomment") != chosen {
		l.delete(l.other())
	}

	l.move(l.request(l.other()))
	l.expectStatus(sesamclient.Done, "")
	l.home = l.other()
}

// reuseName gives the name to another machine on the other server, which may get the id of a deleted copy.
func (l *clientLife) reuseName() {
	l.logf("%s gets another %s", l.other().Name, l.name)
	l.delete(l.other())
	l.create(l.other(), "another machine")
}

func (l *clientLife) refill() {
	l.logf("%s is deleted, and brought back", l.name)
	l.delete(l.home)
	l.move(l.request(l.home))
}

// revive deletes the client, and puts an image back that has it.
func (l *clientLife) revive() {
	l.logf("%s is deleted, and returns with an image", l.name)
	image := l.home.Image()
	l.delete(l.home)
	check(l.home.PutBack(image))
}

func (l *clientLife) judge() {
	v := l.state.Now()
	desk, _ := v.Groups.Get("desk")
	otto, _ := v.Users.Get("otto")

	for _, s := range l.servers {
		sees := s.observe().sees
		stored, _ := v.Servers.Get(s.Name)

		for _, client := range s.Rows("clients") {
			name, isChosen := client.Text("name"), client.Text("usercomment") == chosen
			row, _ := v.RemoteObject(s.Name, fsm.ServerClient, name)
			what, guards := s.Name+"/"+name, v.GuardsOf(row)

			l.expectSame("the list hides "+what, v.BlockingACL(otto, guards...) != nil, isChosen)
			l.expectSame("the limit has "+what, v.InScope(fsm.Scope{{desk.Limit.Clients}}, guards...), isChosen)

			if strings.HasPrefix(name, "fs") {
				isOldCopy := isChosen && (s != l.home || name != l.name)
				l.expectSame("rosa sees "+what, sees[sight{"rosa", name}], isChosen)
				l.expectSame("retired: "+what, stored.Retired[name], isOldCopy)
				l.expect(isChosen || v.Owns(s.Name, name), "%s counts as moved", what)
			}
		}
	}
}

func TestClientThatVanishesWithAShortResetIsLost(t *testing.T) {
	live(t, setting{}, func(w *world) {
		image := w.a.Image()
		w.a.addClient("late", "USA")
		w.a.addTask("late-all")
		w.notice()

		check(w.a.PutBack(image))
		w.notice()
		kept, _ := w.state.Now().KeptClients.Get(fsm.RemoteObjectID("A", fsm.ServerClient, "late"))
		w.expect(fsm.ValueOf(kept).Lost, "the client counts as deleted on purpose")
	})
}

func TestTaskOfAnotherMachineInheritsNothing(t *testing.T) {
	live(t, setting{}, func(w *world) {
		l := &clientLife{world: w, name: "fs", home: w.a}
		w.isUnjudged = true
		l.create(w.a, chosen)
		w.a.addClient("later", "USA") // so that the next client gets another id

		task := fsm.RemoteObjectID("A", fsm.ServerTask, "task1")
		w.run(&command.PutACL{Noun: "tasks", Object: "A/task1", Users: []string{"rosa"}})
		w.run(&command.AnnotateRemote{ID: task, MaxAge: new(300 * fsm.Day)})

		l.erase(w.a)
		l.serial = 0
		l.create(w.a, "another machine")

		stored, _ := w.state.Now().Servers.Get("A")
		w.expectSame("maximum ages", len(stored.MaxAges), 0)
		w.expectSame("lists", w.state.Now().ACLs.Count("covers", task), 0)
	})
}

func TestAnotherMachineHasNoHistory(t *testing.T) {
	live(t, setting{}, func(w *world) {
		l := &clientLife{world: w, name: "fs", home: w.a}
		w.isUnjudged = true
		l.create(w.a, chosen)
		w.a.addClient("later", "USA") // so that the next client gets another id
		w.a.addSaveset("task1")
		w.pass(time.Hour)

		replacedAt := w.state.Now().At
		l.erase(w.a)
		w.a.addClient("fs", "USA")
		w.a.add("tasks", body{"name": "task1", "client": "fs", "source": "/"})
		w.pass(time.Hour)

		v := w.state.Now()
		for month := range v.History.All() {
			w.expect(month.Client != fsm.RemoteObjectID("A", fsm.ServerClient, "fs"), "fs has a history")
		}

		task, _ := v.RemoteObject("A", fsm.ServerTask, "task1")
		w.expect(task.CreatedAt >= replacedAt, "the task is as old as its predecessor")
		w.expect(fsm.ValueOf(task.Runs).FirstAt == 0, "the task has the runs of its predecessor")
	})
}

func TestListsFollowRenamedClientsWithoutTasks(t *testing.T) {
	live(t, setting{}, func(w *world) {
		w.isUnjudged = true
		names := []string{"spare", "lab"}
		for _, name := range names {
			w.a.addClient(name, "USA")
			w.notice()
			w.run(&command.PutACL{Noun: "clients", Object: "A/" + name, Users: []string{"rosa"}})
		}

		for _, name := range names {
			w.a.set("clients", name, "name", name+"-old")
		}

		w.notice()
		for _, name := range names {
			id := fsm.RemoteObjectID("A", fsm.ServerClient, name+"-old")
			w.expectSame("lists of "+name, w.state.Now().ACLs.Count("covers", id), 1)
		}
	})
}

func TestNewTaskEndsARetirement(t *testing.T) {
	expectWatched := func(l *clientLife) {
		v := l.state.Now()
		stored, _ := v.Servers.Get("A")
		l.expect(!stored.Retired[l.name] && v.Owns("A", l.name), "nothing watches the new task")
	}

	begin := func(w *world) *clientLife {
		l := &clientLife{world: w, name: "fs", home: w.a}
		w.isUnjudged = true
		l.create(w.a, chosen)
		return l
	}

	liveEach(t, map[string]func(*world){
		"by a person": func(w *world) {
			l := begin(w)
			w.run(&command.AnnotateRemote{ID: fsm.RemoteObjectID("A", fsm.ServerClient, "fs"), Retired: new(true)})
			l.revive()
			w.notice()

			stored, _ := w.state.Now().Servers.Get("A")
			w.expect(stored.Retired["fs"], "an older image has ended the retirement")

			l.erase(w.a)
			l.create(w.a, "another machine")
			expectWatched(l)
		},
		"by a move": func(w *world) {
			l := begin(w)
			w.run(&command.PutACL{Noun: "clients", Object: "A/fs", Users: []string{"rosa"}})
			l.moveOn()
			l.erase(w.a)
			l.create(w.a, "another machine")
			expectWatched(l)

			for server, want := range map[string]int{"A": 0, "B": 1} {
				id := fsm.RemoteObjectID(server, fsm.ServerClient, "fs")
				w.expectSame("lists on "+server, w.state.Now().ACLs.Count("covers", id), want)
			}
		},
	})
}

func TestRenamesDuringAnOutageAreNoLoss(t *testing.T) {
	live(t, setting{}, func(w *world) {
		l := &clientLife{world: w, name: "fs", home: w.a}
		w.isUnjudged = true
		l.create(w.a, chosen)
		w.a.addClient("spare", "USA")
		w.notice()
		w.run(&command.PutACL{Noun: "clients", Object: "A/fs", Users: []string{"rosa"}})

		w.a.die()
		w.notice()
		l.rename()
		w.a.set("clients", "spare", "name", "spare-old")
		w.a.comeBack()
		w.notice()

		for k := range w.state.Now().KeptClients.All() {
			w.expect(!k.Lost, "%s counts as lost", k.Name)
		}
	})
}

func TestBackupsStayWithTheirClient(t *testing.T) {
	for name, replace := range map[string]func(*clientLife){
		"deleted": func(l *clientLife) {
			l.erase(l.a)
			l.a.addClient("fs", "USA")
			l.a.add("tasks", body{"name": "task1", "client": "fs", "source": "/"})
		},
		"renamed at once": func(l *clientLife) {
			l.replace()
			l.a.set("tasks", "task1", "client", l.a.named("clients", "fs")["id"])
		},
		"renamed": func(l *clientLife) {
			l.rename()
			l.notice()
			l.a.addClient("fs", "USA")
			l.a.set("tasks", "task1", "client", l.a.named("clients", "fs")["id"])
		},
	} {
		t.Run(name, func(t *testing.T) {
			live(t, setting{}, func(w *world) {
				l := &clientLife{world: w, name: "fs", home: w.a}
				w.isUnjudged = true
				l.create(w.a, chosen)
				w.a.addClient("later", "USA") // so that the next client gets another id
				w.a.addSaveset("task1")
				w.run(&command.PutACL{Noun: "clients", Object: "A/fs", Users: []string{"rosa"}})
				w.pass(time.Hour)
				replace(l)
				w.pass(time.Hour)

				v, results := w.state.Now(), 0
				otto, _ := v.Users.Get("otto")
				for result := range v.RemoteObjects.By("place", fsm.ServerKindKey("A", fsm.ServerResult)) {
					if result.Parent == "task1" {
						results++
						w.expect(v.BlockingACL(otto, v.GuardsOf(result)...) != nil, "otto sees the old backup")
					}
				}

				for month := range v.History.All() {
					w.expect(month.Client != fsm.RemoteObjectID("A", fsm.ServerClient, "fs"), "fs has a history")
				}

				w.expectSame("the backup is listed", results == 1, name != "deleted")
			})
		})
	}
}

func TestWithdrawalReachesARenamedCopy(t *testing.T) {
	live(t, setting{}, func(w *world) {
		l := &clientLife{world: w, name: "fs", home: w.a}
		w.isUnjudged = true
		l.create(w.a, chosen)
		w.run(&command.PutACL{Noun: "clients", Object: "A/fs", Users: []string{"rosa", "otto"}})
		l.moveOn()
		l.rename()
		w.notice()

		for _, user := range []string{"rosa", "otto"} {
			w.run(&command.PutACL{Noun: "clients", Object: "B/" + l.name, Users: []string{user}})
			old := fsm.ObjectRef{Noun: "clients", ID: fsm.RemoteObjectID("A", fsm.ServerClient, "fs")}
			list, _ := w.state.Now().ACL(old)
			w.expectSame("users of the old copy", fsm.ValueOf(list).UserIDs, []string{user})
		}
	})
}
