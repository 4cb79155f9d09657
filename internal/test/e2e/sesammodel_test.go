package e2e

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/agent/sesam/rest"
	"bcm/cmd/bcm/dev"
	"bcm/internal/test/testenv"
)

// modelTask is a task of a server with a random past. Its times are hours before now. Runs end at whole hours and
// schedules start at half hours, so the length of the test doesn't matter.
type modelTask struct {
	name     string
	period   int  // of its schedule; 0 without one
	weekly   bool // a further event starts a full backup each week
	disabled bool
	runs     []modelRun // oldest first
}

type modelRun struct {
	age          int
	state, level string
	size         int
	hasExpired   bool
}

func randomTask(r *rand.Rand, name string) modelTask {
	task := modelTask{name: name, period: oneOf(r, 0, 24, 24, 24, 72, 168), disabled: r.IntN(12) == 0}
	task.weekly = task.period == 24 && r.IntN(2) == 0

	for age := oneOf(r, 0, 20, 70, 70, 250, 1000); age > 1; age -= 1 + r.IntN(age+5) {
		state := oneOf(r, "INFO", "ERROR", "ERROR", "CANCELLED", "ACTIVE", "IN_QUEUE", "DELETED")
		task.runs = append(task.runs, modelRun{
			age, oneOf(r, state, "SUCCESSFUL"), oneOf(r, "FULL", "FULL", "INCR", "DIFF"),
			oneOf(r, 18<<30, 17<<30, 9<<30, 2<<30, 2<<30, 3<<20, 0), r.IntN(10) == 0,
		})
	}

	if task.period == 0 { // with more runs, it might have a usual interval, which the model leaves out
		task.runs = task.runs[max(0, len(task.runs)-2):]
	}

	return task
}

func oneOf[T any](r *rand.Rand, all ...T) T { return all[r.IntN(len(all))] }

// isLate reports whether the schedule should have replaced a backup of some age by now.
func (t modelTask) isLate(age int) bool {
	// The daily and the weekly schedule last started 5.5 hours ago, and each start has a day to succeed. The days of
	// the third are unknown.
	return t.period > 0 && age >= map[int]int{24: 24 + 6, 168: 168 + 6, 72: 72 + 24}[t.period]
}

// modelPast is what the runs of a task amount to. Its times are ages; 0 stands for never.
type modelPast struct {
	good, goodFull int
	failed         map[string]bool // by level, until a success counts for it
	restores       bool            // the newest success has all that it builds on
	shrunk         bool
}

func (t modelTask) past() modelPast {
	p := modelPast{failed: make(map[string]bool)}
	usual, hasFull := 0, false

	for _, r := range t.runs {
		switch {
		case r.state == "ERROR":
			p.failed[r.level] = true
			continue
		case r.state == "DELETED" && r.level == "FULL":
			hasFull = false
			continue
		case r.state != "SUCCESSFUL" && r.state != "INFO":
			continue
		}

		p.good = r.age
		p.failed["INCR"], p.failed[r.level] = false, false

		switch r.level {
		case "FULL":
			clear(p.failed)
			p.goodFull, hasFull = r.age, !r.hasExpired
			p.restores = hasFull
			p.shrunk = r.size == 0 || r.size < usual/20
			if !p.shrunk {
				usual = r.size
			}
		case "DIFF":
			p.restores = hasFull && !r.hasExpired
		default:
			p.restores = p.restores && hasFull && !r.hasExpired
		}
	}

	return p
}

// verdict returns the status that the manual promises for a client with only this task, and whether it has failed.
func (t modelTask) verdict() (status string, failed bool) {
	p := t.past()
	failed = p.failed["FULL"] || p.failed["DIFF"] || p.failed["INCR"]
	isNeverDue := len(t.runs) == 0 || !t.isLate(t.runs[0].age)
	lacksFull := t.weekly && modelTask{period: 168}.isLate(p.goodFull)

	switch stopped := t.disabled || t.period == 0; {
	case p.good == 0 && !stopped && !failed && isNeverDue:
		return "new", failed
	case !p.restores:
		return "unprotected", failed
	case t.isLate(p.good), lacksFull:
		return "overdue", failed
	case p.shrunk:
		return "at_risk", failed
	case stopped:
		return "unscheduled", failed
	}

	return "protected", failed
}

// modelServer is a simulator with random tasks, whose schedules don't fire.
type modelServer struct {
	dev.FileServer
	t     *testing.T
	now   time.Time
	tasks []modelTask
}

func (s *modelServer) create(resource string, body object) {
	sesamCall(s.t, s.FileServer, http.MethodPost, "/sesamsim/v1/api/"+resource, body, nil)
}

func (g *testGrid) addModelServer(name, zone string, r *rand.Rand, flags ...string) *modelServer {
	flags = append(flags, "--listen=127.0.0.1:0", "--control", "--schedules=false", "--name", name, "--timezone", zone)
	url := g.monitor.start(g.t, name, exec.Command(testenv.Program(g.t, "sesamsim"), flags...)).await(`"url":"(.*?)"`)
	s := &modelServer{dev.FileServer{
		Name:     name,
		URL:      url,
		Admin:    "Administrator",
		Password: "sesam",
	}, g.t, time.Now(), nil}

	location, err := time.LoadLocation(zone)
	check(g.t, err)
	last := s.now.Add(-330 * time.Minute).In(location)
	at, weekday := (last.Hour()*60+last.Minute())*60_000, strings.ToLower(last.Weekday().String()[:2])

	s.create("schedules/create", object{"name": "24", "pBase": "DAILY", "startTime": at})
	s.create("schedules/create", object{"name": "72", "pBase": "DAILY", "pCount": 3})
	s.create("schedules/create", object{"name": "168", "pBase": "WEEKLY", "startTime": at, weekday: true})
	for i := range testenv.Size(60, 400) {
		s.add(r, randomTask(r, fmt.Sprint("host-", i)))
	}

	shown, err := rest.Probe(g.t.Context(), url)
	check(g.t, err)
	g.mustCall(http.MethodPost, "/v1/nodes", object{
		"name": name, "roles": []string{"sesam-server"}, "address": url,
		"user": s.Admin, "password": s.Password, "fingerprint": shown.Fingerprint,
	}, nil)

	return s
}

func (s *modelServer) add(r *rand.Rand, task modelTask) {
	s.tasks = append(s.tasks, task)
	s.create("clients/create", object{"name": task.name})
	s.create("backups/createTask", object{"name": task.name, "client": task.name, "exec": !task.disabled})

	started := task.name
	if r.IntN(8) == 0 {
		started = "group of " + task.name
		s.create("backupgroups/create", object{"name": started, "tasks": []string{task.name}})
	}
	if task.period > 0 {
		s.create("backupevents/create",
			object{"object": started, "scheduleName": fmt.Sprint(task.period), "fdiType": "I"})
	}
	if task.weekly {
		s.create("backupevents/create", object{"object": started, "scheduleName": "168", "fdiType": "F"})
	}

	for _, i := range r.Perm(len(task.runs)) {
		s.addRun(task.name, task.runs[i], object{})
	}

	noBackup := oneOf(r, object{"isBackup": 0}, object{"subtaskFlag": "1"}, object{"copyFrom": "SF1"})
	s.addRun(task.name, modelRun{1, "SUCCESSFUL", "FULL", 18 << 30, false}, noBackup)
}

func (s *modelServer) addRun(task string, r modelRun, body object) {
	end := s.now.Add(-time.Duration(r.age) * time.Hour).UnixMilli()
	body["task"] = task
	body["state"] = r.state
	body["backupLevel"] = r.level
	body["dataSize"] = r.size
	body["startTime"], body["stopTime"] = end-60_000, end
	body["eol"] = s.now.AddDate(1, 0, 0).UnixMilli()
	if r.hasExpired {
		body["eol"] = s.now.AddDate(0, 0, -2).UnixMilli()
	}

	s.create("backups/create", body)
}

type judgedClient struct {
	Client, Status, Reason string
	Failure                *struct{}
}

// awaitVerdicts waits until the protection of each task's client is right.
func (g *testGrid) awaitVerdicts(s *modelServer, what string, isRight func(modelTask, judgedClient) bool) {
	g.t.Helper()
	g.eventually(s.Name+": "+what, func() error {
		var list struct{ Items []judgedClient }
		err := g.call(http.MethodGet, "/v1/protection?limit=1000&origin="+s.Name, nil, &list)

		for _, task := range s.tasks {
			i := slices.IndexFunc(list.Items, func(c judgedClient) bool { return c.Client == task.name })
			if i < 0 {
				return errors.Join(err, fmt.Errorf("%s is not judged", task.name))
			}
			if !isRight(task, list.Items[i]) {
				status, failed := task.verdict()
				err = errors.Join(err, fmt.Errorf("%v is %s, failed: %v; got %v", task, status, failed, list.Items[i]))
			}
		}

		return err
	})
}

func TestVerdictsEqualTheModel(t *testing.T) {
	t.Parallel()
	g := newTestGrid(t, "--demo=false", "--managers", "1", "--storages", "0", "--backup-managers", "0", "--sesam", "0")
	r := rand.New(rand.NewPCG(66, 0))
	servers := []*modelServer{ // zones without summer time
		g.addModelServer("plain", "Asia/Kolkata", r),
		g.addModelServer("strict", "America/Phoenix", r, "--strict", "--keep-expired"),
	}

	equalsModel := func(task modelTask, got judgedClient) bool {
		status, failed := task.verdict()
		return got.Status == status && (task.disabled || failed == (got.Failure != nil))
	}
	isNotGreen := func(_ modelTask, got judgedClient) bool { return got.Status != "protected" && got.Status != "new" }
	step := func(lacks object, isRight func(modelTask, judgedClient) bool) {
		for _, s := range servers {
			sesamCall(t, s.FileServer, http.MethodPut, "/sesamsim/v1/lacks", lacks, nil)
		}
		for _, s := range servers {
			g.awaitVerdicts(s, fmt.Sprint("the verdicts fit the lacks ", lacks), isRight)
		}
	}

	step(object{}, equalsModel)
	step(object{"calls": []object{{"paths": []string{"backups/findTasks"}, "form": "wrapped"}}}, isNotGreen)

	for _, s := range servers {
		for i, task := range s.tasks {
			next := modelRun{0, oneOf(r, "ERROR", "CANCELLED"), "FULL", 0, false}
			s.addRun(task.name, next, object{})
			s.tasks[i].runs = append(task.runs, next)
		}
	}

	step(object{}, equalsModel)
	step(object{"calls": []object{{"paths": []string{"backups"}, "form": "snake_case"}}}, isNotGreen)
}
