package api_test

import (
	"fmt"
	"strings"
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
)

const hushMove = `POST moves {"client":"old/hush-pc","to":"new"} → 200`

// hiddenStages are the situations in which the client hush-pc must stay hidden.
var hiddenStages = map[string]func(t *testing.T, old, target resttest.WatchedServer){
	"edited": func(t *testing.T, old, _ resttest.WatchedServer) {
		converse(t, old.Env, `PATCH tasks/hush-pc-all {"enabled":false} → 200
			PATCH tasks/hush-pc-all {"pool":"WEEK"} → 202
			POST moves {"client":"old/hush-pc","to":"new","pools":{"MONTH":"WEEK"}} → 202
			POST moves {"from":"old","to":"new","pools":{"MONTH":"WEEK"}} → 202
			PUT assignments/hush-pc {"server":"new"} → 200`)
	},
	"drained with a failure": func(t *testing.T, old, target resttest.WatchedServer) {
		converse(t, old.Env, `POST moves {"from":"old","to":"new"} → 200`)
		target.StepMoves("", "access denied")
	},
	"on two servers": func(t *testing.T, old, target resttest.WatchedServer) {
		converse(t, old.Env, hushMove)
		target.StepMoves("", "", "", "hush-pc-all is still enabled")
	},
	"lost": func(_ *testing.T, old, _ resttest.WatchedServer) {
		old.Define()
		old.Observe(fsm.ServerACL)
	},
	"deleted with its list": func(_ *testing.T, old, _ resttest.WatchedServer) {
		old.Define("open")
		old.Observe(fsm.ServerCommandEvent)
		old.Observe(fsm.ServerACL)
	},
}

func TestServerClientStaysHidden(t *testing.T) {
	for stage, reach := range hiddenStages {
		for list, user := range map[string]string{"a server's list": "adam", "a cluster list": "eve"} {
			inBubble(t, stage+"/"+list, func(t *testing.T) {
				env := withDeniedUsers(t)
				old, target := env.ManageServer(t, "old", "hush-pc", "open"), env.ManageServer(t, "new")
				old.Observe(fsm.ServerCommandEvent, fsm.Observed{Name: "hush-command", Parent: "hush-pc"})

				if user == "adam" {
					denial := denyingList("clients/hush-pc", "ADMIN")
					denial.ListKeys = []string{"clients/#1"}
					old.Observe(fsm.ServerACL, denial)
					target.Observe(fsm.ServerACL, denial)
				} else {
					env.Hide(t, "clients", "old/hush-pc")
				}

				authorization := "Bearer " + env.SpeaksFor(t, "u-"+user)
				reach(t, old, target)
				env.QueueAllAlerts(t)
				checkNoChangeOfHush(t, env, authorization)
				checkNoSightOfHush(t, env, authorization)
			})
		}
	}
}

func checkNoChangeOfHush(t *testing.T, env *resttest.HiddenEnv, authorization string) {
	ids := strings.NewReplacer("CLIENT", fsm.RemoteObjectID("id-old", fsm.ServerClient, "hush-pc"),
		"TASK", fsm.RemoteObjectID("id-old", fsm.ServerTask, "hush-pc-all"))

	var grants []string
	for _, id := range fsm.Without(idsIn(env.Current().Approvals), []string{"a1", "a2"}) {
		grants = append(grants, "POST approvals/"+id+"/grant ")
	}

	for _, request := range append(grants,
		`POST moves {"client":"CLIENT","to":"new"}`,
		`POST moves {"client":"CLIENT","to":"old"}`,
		`POST moves {"from":"old","to":"new","dry_run":true}`,
		`PATCH clients/CLIENT {"enabled":false}`,
		`PATCH clients/CLIENT {"retired":true}`,
		`DELETE clients/CLIENT `,
		`PUT assignments/CLIENT {"server":"old"}`,
		`PUT assignments/TASK {"server":"old"}`,
		`POST tasks {"name":"x","client":"CLIENT","source":{"paths":["/"]}}`,
		`PATCH tasks/TASK {"enabled":false}`,
		`PATCH tasks/TASK {"pool":"WEEK"}`,
		`DELETE tasks/TASK `,
		`POST backups {"task":"TASK"}`,
	) {
		q, before := strings.SplitN(ids.Replace(request), " ", 3), env.Current()
		leak := leakIn(t, env, goldenRequest{"", q[0], "/v1/" + q[1], q[2]}, authorization)
		if leak != "" || !onlyRefusalsSince(env.Current(), before.Index) {
			t.Errorf("%s: got a change or the name in %q, want neither", request, leak)
		}
	}
}

func checkNoSightOfHush(t *testing.T, env *resttest.HiddenEnv, authorization string) {
	paths := strings.Fields(`moves assignments clients tasks jobs backups alerts notifications approvals protection
		events?limit=1000 nodes/old/impact nodes/new/impact nodes/old/objects nodes/new/objects
		nodes/old/events servers`)
	for _, id := range idsIn(env.Current().Jobs) {
		paths = append(paths, "jobs/"+id, fmt.Sprintf("jobs/%s/log", id))
	}

	isKnown := false
	for _, path := range paths {
		q := goldenRequest{"", "GET", "/v1/" + path, ""}
		env.Want(t, 200, q.method, q.path, "")
		isKnown = isKnown || leakIn(t, env, q, "Bearer "+env.Token) != ""
		if leak := leakIn(t, env, q, authorization); leak != "" {
			t.Errorf("%s: got %s, want no hidden name", path, leak)
		}
	}

	if !isKnown {
		t.Error("as a superuser: got no hidden name, want one")
	}
}
