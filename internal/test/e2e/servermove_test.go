package e2e

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"bcm/cmd/bcm/dev"
	"bcm/internal/test/testenv"
)

const sesamControl = "/sesamsim/v1/"

// newMovingGrid starts two managed servers. The first has the schedule NIGHT, and clients from host-000 on, each with
// a nightly task and a saveset. Both have web-1, db-1 and mail-1, which therefore can't move.
func newMovingGrid(t *testing.T, managers string, clients int) (g *testGrid, first, second dev.FileServer) {
	t.Helper()
	g = newTestGrid(t, managers, "--backup-managers=0", "--storages=0", "--demo=false", "--sesam=2")
	first, second = g.file.Sesam[0], g.file.Sesam[1]
	create := func(call string, body object) {
		sesamCall(t, first, http.MethodPost, sesamControl+"api/"+call, body, nil)
	}

	night := time.Now().Add(-12 * time.Hour).UnixMilli() // the schedule must not fire during the test
	create("schedules/create",
		object{"name": "NIGHT", "pBase": "DAILY", "startTime": night / 3_600_000 % 24 * 3_600_000})

	for i := range clients {
		client := fmt.Sprintf("host-%03d", i)
		task := client + "-all"
		create("clients/create", object{"name": client, "location": "MUC", "operSystem": "LINUX"})
		create("backups/createTask", object{"name": task, "client": client, "source": "/srv"})
		create("backupevents/create", object{"object": task, "scheduleName": "NIGHT", "mediaPool": "DISK"})
		create("backups/create",
			object{"task": task, "startTime": night, "stopTime": night + 60_000, "dataSize": int64(40) << 30})
	}

	for _, s := range g.file.Sesam {
		sesamCall(t, s, http.MethodPut, sesamControl+"runs", object{"queue_time": "0s", "run_time": "0s"}, nil)
		g.awaitTotal("/v1/nodes/"+s.Name+"/objects?kind=location", 4) // they are read last
		g.eventually(s.Name+" is managed", func() error {
			return g.call(http.MethodPatch, "/v1/nodes/"+s.Name,
				object{"cluster_mode": "managed", "take_over": true}, nil)
		})
	}

	g.awaitTotal("/v1/schedules?origin=sesam-1&q=NIGHT", 1)
	g.awaitTotal("/v1/protection?origin=sesam-1&status=protected&q=host-", clients)

	return g, first, second
}

// serverTask is a task as its server has it.
type serverTask struct {
	source           string
	enabled          bool
	events, savesets int
}

// wantTasks asks a simulator itself for the tasks whose names end with "-all", and compares each with want.
func wantTasks(t *testing.T, s dev.FileServer, count int, want serverTask) {
	t.Helper()
	var tasks, events, results []struct {
		Name, Source, Object, Task, State string
		Exec                              bool
	}
	sesamCall(t, s, http.MethodPost, sesamControl+"api/backups/findTasks", object{}, &tasks)
	sesamCall(t, s, http.MethodGet, sesamControl+"api/backupevents", nil, &events)
	sesamCall(t, s, http.MethodGet, sesamControl+"api/backups", nil, &results)

	eventsOf, savesetsOf := map[string]int{}, map[string]int{}
	for _, e := range events {
		eventsOf[e.Object]++
	}
	for _, r := range results {
		if r.State != "ERROR" {
			savesetsOf[r.Task]++
		}
	}

	got := map[serverTask]int{want: 0}
	for _, task := range tasks {
		if strings.HasSuffix(task.Name, "-all") {
			got[serverTask{task.Source, task.Exec, eventsOf[task.Name], savesetsOf[task.Name]}]++
		}
	}

	if !maps.Equal(got, map[serverTask]int{want: count}) {
		t.Fatalf("%s has the tasks %+v, want %d times %+v", s.Name, got, count, want)
	}
}

// awaitRoute waits until the pass-through for a client leads to a server, whose client 0 has its name.
func (g *testGrid) awaitRoute(client string, want dev.FileServer) {
	g.t.Helper()
	url := g.member(g.leader()).URL + "/sesam/-/" + client + "/sep/api/v2/clients/0"
	request, err := http.NewRequestWithContext(g.t.Context(), http.MethodGet, url, nil)
	check(g.t, err)
	request.SetBasicAuth(want.Admin, want.Password)

	g.eventually("requests of "+client+" reach "+want.Name, func() error {
		response, err := g.http.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()

		body, err := io.ReadAll(response.Body)
		if response.StatusCode != http.StatusOK || !strings.Contains(string(body), `"`+want.Name+`"`) {
			return fmt.Errorf("got %s: %s", response.Status, body)
		}

		return err
	})
}

func TestClientsOfADeadServerAreRescued(t *testing.T) {
	t.Parallel() // mostly waits
	clients := testenv.Size(4, 200)
	g, dead, other := newMovingGrid(t, fewManagers, clients)
	sesamCall(t, other, http.MethodPut, sesamControl+"faults", object{"latency": "20ms"}, nil)
	g.wantOutput(true, "client assign host-001 sesam-1")
	g.awaitRoute("host-000", dead)

	const rescue = "server drain sesam-1 --to sesam-2"
	g.kill(dead.Name)
	g.awaitAlertText("node_offline", "host-000")
	g.wantOutput(true, "node impact sesam-1", "host-000: 1 task, last backup")
	g.awaitAlertText("node_offline", "bcm "+rescue)

	begun := time.Now()
	g.wantOutput(false, rescue+" --yes --wait", fmt.Sprintf("moved %d clients to sesam-2", clients),
		"3 clients can't move", "the client name web-1 is in other use")
	g.awaitTotal("/v1/protection?origin=sesam-2&status=protected&q=host-", clients)
	t.Logf("bcm's share: %d clients were protected after %v, with 20 ms for each call and no time for backups",
		clients, time.Since(begun).Round(time.Second/10))

	g.awaitRoute("host-000", other)
	g.awaitRoute("host-001", other)

	g.restart(dead.Name)
	g.awaitTotal("/v1/moves?done=true", clients)
	wantTasks(t, dead, clients, serverTask{"/srv", false, 1, 1})
	wantTasks(t, other, clients, serverTask{"/srv", true, 1, 1})

	g.awaitTotal("/v1/backups?origin=sesam-1&q=host-", clients)
	g.wantOutput(true, "backup list --client host-000", "sesam-1", "sesam-2")
	g.awaitRoute("host-000", other)
}

func TestMoveOutlivesItsLeader(t *testing.T) {
	t.Parallel() // mostly waits
	g, from, to := newMovingGrid(t, "--managers=3", 1)
	leader := g.leader()
	sesamCall(t, to, http.MethodPut, sesamControl+"runs", object{"run_time": "10s"}, nil)

	const move = "client assign host-000 sesam-2 --move --pool DISK=TAPE"
	g.wantOutput(true, move+" --dry-run", "host-000-all", "sm_setup set_client sesam-2")
	wantTasks(t, to, 0, serverTask{})

	g.wantOutput(true, move+" --yes")
	g.eventually("the first backup has started", func() error {
		var results []object
		sesamCall(t, to, http.MethodPost, sesamControl+"api/backups/find", object{"task": "host-000-all"}, &results)
		if len(results) == 0 {
			return errors.New("the server has no result")
		}

		return nil
	})

	wantTasks(t, from, 1, serverTask{"/srv", true, 1, 1}) // the backup may end while the next leader is elected
	g.kill(leader)

	g.awaitTotal("/v1/moves?done=true", 1)
	wantTasks(t, from, 1, serverTask{"/srv", false, 1, 1})
	wantTasks(t, to, 1, serverTask{"/srv", true, 1, 1})
	g.awaitRoute("host-000", to)

	const back = "client assign host-000 sesam-1 --move --yes --wait"
	host := object{"client": "host-000"}
	sesamCall(t, from, http.MethodPost, sesamControl+"hosts/refuse", host, nil)
	g.wantOutput(false, back, "The old task runs on")
	g.wantOutput(false, "task remove sesam-2/host-000-all --yes", "host-000 is moving")
	g.wantOutput(false, "task add late-all --client host-000 --path /srv", "host-000 is moving")
	wantTasks(t, to, 1, serverTask{"/srv", true, 1, 1})

	sesamCall(t, from, http.MethodPost, sesamControl+"hosts/admit", host, nil)
	g.wantOutput(true, back, "moved 1 client to sesam-1")
	wantTasks(t, from, 1, serverTask{"/srv", true, 1, 2})
	wantTasks(t, to, 1, serverTask{"/srv", false, 1, 1})
	g.awaitRoute("host-000", from)
}

func TestClientsAndTasksOfAServerAreEdited(t *testing.T) {
	t.Parallel() // mostly waits
	g, server, _ := newMovingGrid(t, "--managers=1", 0)

	const add = "task add erp-all --client erp --path /srv --schedule NIGHT --level full --pool DISK"
	g.wantOutput(true, "client add erp --server sesam-1 --location GERMANY/MUC")
	g.wantOutput(true, "client show erp", "GERMANY/MUC")
	g.wantOutput(false, add+" --keep-daily 7", "no counterpart")

	for _, step := range []struct {
		line, says string
		count      int
		want       serverTask
	}{
		{add, "is added", 1, serverTask{"/srv", true, 1, 0}},
		{"task remove erp-all --yes", "is removed", 0, serverTask{}},
		{add, "is added", 1, serverTask{"/srv", true, 1, 0}},
		{"task update erp-all --path /data", "erp-all", 1, serverTask{"/data", true, 1, 0}},
		{"task disable erp-all", "is disabled", 1, serverTask{"/data", false, 1, 0}},
		{"task enable erp-all", "is enabled", 1, serverTask{"/data", true, 1, 0}},
		{"task run erp-all --wait", "succeeded", 1, serverTask{"/data", true, 1, 1}},
		{"task remove erp-all --yes", "disabled instead of removed", 1, serverTask{"/data", false, 1, 1}},
		{"client remove erp --yes", "is retired", 1, serverTask{"/data", false, 1, 1}},
	} {
		g.wantOutput(true, step.line, step.says)
		wantTasks(t, server, step.count, step.want)
	}
}

func TestObstaclesOfADeadServerAreAnswered(t *testing.T) {
	t.Parallel() // mostly waits
	const clients = 4
	g, dead, other := newMovingGrid(t, fewManagers, clients)
	create := func(s dev.FileServer, call string, body object) (created struct{ ID int }) {
		sesamCall(t, s, http.MethodPost, sesamControl+"api/"+call, body, &created)
		return created
	}

	create(other, "backups/createTask", object{"name": "host-000-all", "client": "web-1", "source": "/other"})
	create(dead, "backupevents/create", object{"object": "host-001-all", "scheduleName": "NIGHT", "suppress": true})
	intern := create(dead, "users/create", object{"name": "intern", "password": "Has-left-us-1", "enabled": false})
	create(dead, "acls/create", object{
		"origin": "Tasks",
		"object": "host-002-all",
		"value":  fmt.Sprintf(`[{"id":%d,"type":"USER","permissions":{"deny":"f---"}}]`, intern.ID),
	})

	for _, name := range []string{"web-1", "db-1", "mail-1"} {
		g.wantOutput(true, "client update sesam-1/"+name+" --retired")
	}

	g.awaitOutput(`(?s)Can't move.*host-000.*host-001.*host-002`, "node impact sesam-1")
	g.kill(dead.Name)
	g.awaitAlertText("node_offline", "host-000")

	rescue := "server drain sesam-1 --to sesam-2"
	preview, _ := g.run(strings.Fields(rescue + " --dry-run")...) // it fails, because clients can't move
	for _, choice := range regexp.MustCompile(`--choose \S+`).FindAllString(preview, -1) {
		rescue += " " + choice
	}

	g.wantOutput(true, rescue+" --yes --wait", fmt.Sprintf("moved %d clients to sesam-2", clients))
	g.awaitTotal("/v1/protection?origin=sesam-2&status=protected&q=host-", clients)

	g.restart(dead.Name)
	g.awaitTotal("/v1/moves?done=true", clients)
	g.awaitTotal("/v1/tasks?origin=sesam-1&q=host-&enabled=false", clients)
}
