package backupapi_test

import (
	"strings"
	"testing"

	"bcm/api/problem"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// volumeStep is a request and a text that its response must have, or must lack if it begins with "!".
type volumeStep struct {
	method, path, body string
	status             int
	want               string
}

func runVolumeSteps(t *testing.T, env *resttest.Env, steps ...volumeStep) {
	t.Helper()

	for _, step := range steps {
		got := env.Ask(t, step.method, step.path, step.body)
		text, lacks := strings.CutPrefix(step.want, "!")
		if got.Code != step.status || strings.Contains(got.Body.String(), text) == lacks {
			t.Errorf("%s %s: got %d %s, want %d with %s",
				step.path, step.body, got.Code, got.Body, step.status, step.want)
		}
	}
}

func TestVolumes(t *testing.T) {
	const extend = "/v1/repositories/c1/extend"

	env := resttest.Populated(t)
	env.Admit(t, "s9", "storage-9", fsm.RoleStorage)

	runVolumeSteps(t, env, []volumeStep{
		{"GET", "/v1/repositories/c1", "", 200, `!"volumes"`},
		{"POST", "/v1/repositories/nothing/extend", "", 404, "nothing"},
		{"POST", extend, "", 409, "no other suitable storage has room"},
		{"POST", extend, `{"storage":"backup-1"}`, 422, "no storage"},
		{"POST", extend, `{"storage":"storage-1"}`, 409, "goes to storage-1 already"},
		{"POST", extend, `{"volume":"r1-v1"}`, 422, "name the storage"},
	}...)

	for range 2 { // a repeated request gets the same answer
		got := env.Ask(t, "POST", extend, `{"storage":"storage-9"}`, problem.RequestHeader, "extend-once")
		if got.Code != 200 || strings.Count(got.Body.String(), `"name":"c1.vol`) != 1 {
			t.Fatalf("got %d %s, want one further volume", got.Code, got.Body)
		}
	}

	volume, _ := env.Current().Repositories.Find("c1.vol2")
	resttest.ReportUsage(t, env, "n2", fsm.UsageReport{Bytes: 600})
	env.Must(t, "node:s9", &command.ReportUsage{Reports: []fsm.UsageReport{
		{Repository: volume.ID, Blobs: 1, Bytes: 400},
	}})

	runVolumeSteps(t, env, []volumeStep{
		{"GET", "/v1/repositories", "", 200, `!"volume_of"`},
		{"GET", "/v1/repositories?node=storage-9", "", 200, `"volume_of":"c1"`},
		{"GET", "/v1/repositories/c1", "", 200, `"used":1000`},
		{"GET", "/v1/repositories/c1.vol2/snapshots", "", 422, "only a volume of repository c1"},
		{"POST", "/v1/repositories/c1.vol2/verify", "", 422, "only a volume of repository c1"},
		{"POST", "/v1/repositories/c1.vol2/scrub", "", 202, `"repository":"c1.vol2"`},
		{"PATCH", "/v1/repositories/c1", `{"quota":1001}`, 200, `!"quota_full_in_days"`},
		{"PATCH", "/v1/repositories/c1", `{"quota":1000}`, 200, `"quota_full_in_days":0`},
		{"PATCH", "/v1/repositories/c1", `{"auto_extend":false}`, 200, `"auto_extend":false`},
		{"PATCH", "/v1/settings", `{"maintenance":{"auto_extend":false}}`, 200, `"auto_extend":false`},
	}...)

	env.Must(t, "plan:members", &command.MarkNode{ID: "s9", From: fsm.Online, To: fsm.Offline})
	runVolumeSteps(t, env, []volumeStep{
		{"GET", "/v1/protection", "", 200, "can't be restored now, because storage-9 is offline"},
		{"GET", "/v1/alerts", "", 200, "The only copy for c1 is on storage-9"},
	}...)
}
