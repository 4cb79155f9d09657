package taskapi_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/pki"
)

func TestEnrolClient(t *testing.T) {
	env := resttest.New(t)
	made := env.Enrol(t, "web", `{"labels":{"os":"linux"}}`)
	token := made["token"].(string)
	if made["client"] != "web" ||
		!strings.HasPrefix(made["service_command"].(string),
			"bcm agent --service --name web --roles backup-client --join "+token+",") {
		t.Errorf("%v", made)
	}

	n := resttest.NewNewcomer(t, token, "n9", fsm.RoleClient)
	joined := env.Want(t, 200, "POST", "/v1/join", n.Body(t), "Authorization", "")
	if joined["gossip_key"] != nil || joined["cluster_key"] != nil {
		t.Error("the agent of a client got a key of the cluster")
	}

	client := env.Want(t, 200, "GET", "/v1/clients/web", "")
	if client["node"] != "name of n9" || client["labels"].(map[string]any)["os"] != "linux" {
		t.Errorf("got %v, want node %q and client.labels.(map[string]any).os linux", client, "name of n9")
	}

	task, ok := env.Current().Tasks.Find("web")
	switch {
	case !ok:
		t.Fatal("Tasks.Find(web) finds nothing")
	case task.Source.Paths[0] != "/":
		t.Fatalf("task.Source.Paths[0] = %q, want /", task.Source.Paths[0])
	case len(task.Source.Exclude) == 0:
		t.Fatal("task.Source.Exclude is empty, want some")
	case task.Schedule == "":
		t.Fatal("task.Schedule is empty, want a value")
	case task.Retention.Daily != 14:
		t.Fatalf("task.Retention.Daily = %v, want 14", task.Retention.Daily)
	}

	r, _ := env.Current().Repositories.Find("web")
	plain, err := pki.Open(env.Key, "repository/"+r.ID, r.Password)
	if err != nil || len(plain) == 0 {
		t.Errorf("the password of the repository is %q, %v", plain, err)
	}
}

func TestEnrolmentChoices(t *testing.T) {
	env := resttest.New(t)
	env.Want(t, 201, "POST", "/v1/clients", `{"name":"db"}`)
	env.Want(t, 201, "POST", "/v1/schedules", `{"name":"hourly","cron":"@hourly"}`)

	for body, want := range map[string]string{
		`{"no_task":true}`: "",
		`{"task":{"name":"etc","paths":["/etc"],` +
			`"schedule":"hourly","retention":{"last":3}}}`: "etc [/etc] [] hourly 3 last",
	} {
		id := env.Enrol(t, "db", body)["id"].(string)
		token, _ := env.Current().Tokens.Get(id)
		got := ""
		if task := token.Enrolment.Task; task != nil {
			got = strings.Join(
				[]string{
					task.Name,
					fmt.Sprint(task.Source.Paths),
					fmt.Sprint(task.Source.Exclude),
					task.Schedule,
					fmt.Sprint(task.Retention),
				},
				" ")
		}

		if got != want || token.Enrolment.New != nil {
			t.Errorf("%s: got %q, want %q and no token.Enrolment.New", body, got, want)
		}
	}

	command := env.Enrol(t, "manager-1", `{}`)["command"].(string)
	if !strings.Contains(command, "--name manager-1-agent ") {
		t.Errorf("the agent gets the name of another node: got %s, want %q in it", command, "--name manager-1-agent ")
	}

	for body, status := range map[string]int{
		`{"copies":2}`:                    409, // an existing client
		`{"no_task":true,"task":{}}`:      422,
		`{"ttl":"48h"}`:                   422,
		`{"task":{"schedule":"never"}}`:   422,
		`{"task":{"paths":["relative"]}}`: 422,
	} {
		env.Want(t, status, "POST", "/v1/clients/db/enroll", body)
	}

	env.Want(t, 422, "PATCH", "/v1/clients/db", `{"node":"n1"}`)
}

// A node whose clock is wrong is refused before anything is saved.
func TestJoinWithWrongClock(t *testing.T) {
	env := resttest.New(t)
	n := resttest.NewNewcomer(t, env.JoinToken(t, "1", `["backup-storage"]`), "n9", fsm.RoleStorage)
	for _, off := range []time.Duration{time.Hour, -time.Hour} {
		at := env.Clock().Add(off)
		n.Node.Clock = &at
		p := resttest.ProblemIn(t, env.Ask(t, "POST", "/v1/join", n.Body(t), "Authorization", ""))
		_, joined := env.Current().Nodes.Get("n9")
		switch {
		case p.Status != 422:
			t.Errorf("off by %v: status %d, want 422: %s", off, p.Status, p.Detail)
		case !strings.Contains(p.Detail, "clock"):
			t.Errorf("off by %v: p.Detail = %q, want it to contain clock", off, p.Detail)
		case joined:
			t.Errorf("off by %v: joined = true, want false", off)
		}
	}

	at := env.Clock().Add(time.Minute)
	n.Node.Clock = &at
	env.Want(t, 200, "POST", "/v1/join", n.Body(t), "Authorization", "")
}

func TestEnrolmentOfWholeMachine(t *testing.T) {
	env := resttest.New(t)

	for task, want := range map[string]bool{
		`{}`:                          true,
		`{"exclude_snapshots":false}`: false,
		`{"paths":["/a"]}`:            false,
	} {
		id := env.Enrol(t, "web", `{"zone":"Asia/Tokyo","task":`+task+`}`)["id"].(string)
		token, _ := env.Current().Tokens.Get(id)

		skips := token.Enrolment.Task.Source.ExcludeSnapshots
		zone := token.Enrolment.Schedule.Zone
		if skips != want || zone != "Asia/Tokyo" {
			t.Errorf("%s: got %v in %q, want %v in Asia/Tokyo", task, skips, zone, want)
		}
	}

	for _, body := range []string{`{"zone":"Mars"}`, `{"zone":"Local"}`, `{"task":{"exclude":["[a"]}}`} {
		env.Want(t, 422, "POST", "/v1/clients/web/enroll", body)
	}
}

func TestEnrolAgain(t *testing.T) {
	env := resttest.New(t)
	env.Enrol(t, "web", `{}`)
	env.Tick(time.Minute)
	env.Enrol(t, "web", `{"copies":2,"task":{"paths":["/srv"],"retention":{"daily":90}}}`)

	env.Want(t, 422, "POST", "/v1/clients/Web/enroll", `{"again":true}`)
	env.Want(t, 422, "POST", "/v1/clients/web/enroll", `{"again":true,"copies":1}`)

	token := env.Enrol(t, "web", `{"again":true}`)["token"].(string)
	env.Want(t, 200, "POST", "/v1/join", resttest.NewNewcomer(t, token, "n9", fsm.RoleClient).Body(t))
	env.Mentions(t, "/v1/clients/web", `"copies":2`, true)
	env.Mentions(t, "/v1/tasks/web", `"paths":["/srv"]`, true)
	env.Mentions(t, "/v1/tasks/web", `"daily":90`, true)
}

func TestAgentGetsAFreeName(t *testing.T) {
	env := resttest.New(t)
	for i, taken := range []string{"nas", "nas-agent", "nas-agent-2"} {
		if command := env.Enrol(t, "nas", "{}")["command"].(string); !strings.Contains(command, "--name "+taken+" ") {
			t.Errorf("got %s, want the name %s", command, taken)
		}

		env.Admit(t, fmt.Sprint("other-", i), taken, fsm.RoleStorage)
	}
}
