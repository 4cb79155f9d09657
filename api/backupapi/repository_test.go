package backupapi_test

import (
	"fmt"
	"strings"
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// A user who may write data can give up data that a storage has lost, but only after a
// verification has shown which backups are affected. The audit trail records it.
func TestGiveUpLostData(t *testing.T) {
	env := resttest.Populated(t)
	const at = "n2"
	env.Must(t, "user:admin", &command.CreateJob{
		ID:         "scrub",
		Kind:       fsm.ScrubJob,
		Repository: "r1",
		Node:       at,
	})

	env.Must(t, "plan:place", &command.AssignJob{ID: "scrub", From: fsm.Queued, Node: at})
	env.Must(t, "node:"+at, &command.FinishJob{
		ID:      "scrub",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Warning, Copy: &fsm.CopyReport{Lost: 2}},
	})

	const path, body = "/v1/repositories/r1/scrub", `{"give_up":true}`
	if got := fmt.Sprint(env.Want(t, 409, "POST", path, body)); !strings.Contains(got, "verify repository c1 first") {
		t.Errorf("given up before a verification: got %s, want %q in it", got, "verify repository c1 first")
	}

	env.Must(t, "user:admin", &command.CreateJob{ID: "v1", Kind: fsm.VerifyJob, Repository: "r1"})
	env.Must(t, "plan:place", &command.AssignJob{ID: "v1", From: fsm.Queued, Node: "n1"})
	env.Must(t, "node:n1", &command.FinishJob{
		ID:      "v1",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Failed, Error: "damaged", DamagedSnapshots: []string{"snap-1"}},
	})

	env.Must(t, "user:admin", &command.CreateUser{
		ID:       "u-ru",
		Name:     "ru",
		Groups:   []string{fsm.RestoreUsers},
		Password: resttest.AdminHash(),
	})

	env.Want(t, 403, "POST", path, body, "Authorization", "Bearer "+env.SpeaksFor(t, "u-ru"))
	env.Want(t, 422, "POST", path, `{"give_up":"all"}`)
	if got := env.Want(t, 202, "POST", path, body); got["give_up"] != true {
		t.Errorf("got %v, want give_up true", got)
	}

	got := fmt.Sprint(env.Want(t, 200, "GET", "/v1/events?limit=5", ""))
	if !strings.Contains(got, "gives up what is lost") {
		t.Errorf("the audit trail does not record it: got %s, want %q in it", got, "gives up what is lost")
	}
}
