package api

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
)

// findRepository lets storage-9 report a repository. Without a name, it has no description.
func (w *testEnv) findRepository(t *testing.T, id, name string) {
	t.Helper()
	if !w.view().Nodes.Has("s9") {
		w.Admit(t, "s9", "storage-9", fsm.RoleStorage)
	}

	w.findRepositoryOn(t, "s9", id, name)
}

func (w *testEnv) findRepositoryOn(t *testing.T, storage, id, name string) {
	t.Helper()
	read := &command.DescribeRepository{ID: id, Obstacle: fsm.UndescribedRepository}
	if name != "" {
		read.Obstacle = ""
		read.Description = fsm.RepositoryDescription{Name: name, Password: []byte("sealed"), Clients: []string{name}}
	}

	report := fsm.UsageReport{Repository: id, Blobs: 9, Bytes: 3 << 30}
	w.Must(t, "node:"+storage, &command.ReportUsage{Reports: []fsm.UsageReport{report}})
	w.Must(t, "system:adopt", read)
}

func olderStateScenes() []scene {
	unknown := []string{"repository_unknown"}

	return []scene{
		{"the only manager was reverted to an image", []string{"state_went_back"}, func(t *testing.T, w *testEnv) {
			w.Admit(t, "s9", "storage-9", fsm.RoleStorage)
			seen := w.view().Witness()
			seen.Event += "later"
			w.Must(t, "node:s9", &command.ReportRewind{Seen: seen})
		}},
		{"a repository is newer than the state", []string{"repository_adopted"}, func(t *testing.T, w *testEnv) {
			w.findRepository(t, "x1", "db-1")
			w.Must(t, "system:adopt", &command.AdoptRepository{ID: "x1"})
		}},
		{"its name is taken", unknown, func(t *testing.T, w *testEnv) { w.findRepository(t, "x1", "c1") }},
		{"it has no description", unknown, func(t *testing.T, w *testEnv) { w.findRepository(t, "x1", "") }},
	}
}

func TestUnknownRepositories(t *testing.T) {
	const list = "/v1/unknown-repositories"

	w := newPopulatedEnv(t)
	w.Must(t, "node:m1", &command.ReportNode{ID: "m1", Version: "test", Understands: fsm.Version})
	w.Must(t, "plan:members", &fsm.RaiseVersion{To: fsm.Version})
	w.findRepository(t, "x1", "c1")
	w.findRepository(t, "x2", "c1")
	w.findRepository(t, "x3", "")

	w.runVolumeSteps(t, []volumeStep{
		{"GET", list, "", 200, `"total":3`},
		{"GET", "/v1/nodes/storage-9", "", 200, `"unknown_repositories":{"count":3,`},
		{"POST", "/v1/nodes/storage-9/reclaim", "{}", 200, `"repositories":[]`},
		{"POST", "/v1/nodes/storage-9/reclaim", `{"repository":"x3"}`, 409, "bcm repository remove x3"},
		{"POST", "/v1/repositories/nothing/adopt", "", 404, "nothing"},
		{"POST", "/v1/repositories/c1/adopt", "", 409, "use one of the IDs"},
		{"POST", "/v1/repositories/x3/adopt", "", 409, "password is not stored"},
		{"POST", "/v1/repositories/x1/adopt", "", 409, "--name"},
		{"POST", "/v1/repositories/x1/adopt", `{"name":"a/b"}`, 422, "name"},
		{"POST", "/v1/repositories/x1/adopt", `{"name":"later"}`, 200, `"storages":["storage-9"]`},
		{"POST", "/v1/repositories/later/adopt", "", 409, "already"},
		{"DELETE", "/v1/repositories/c1", "", 409, "uses repository c1"},
		{"DELETE", "/v1/repositories/nothing", "", 404, "nothing"},
		{"DELETE", "/v1/repositories/later", "", 204, "!later"},
		{"DELETE", "/v1/repositories/x3", "", 204, "!x3"},
		{"DELETE", "/v1/repositories/x3", "", 409, "removed already"},
		{"GET", "/v1/repositories/later", "", 404, "later"},
		{"GET", list + "?q=later", "", 200, "a user has removed it"},
		{"GET", "/v1/nodes/storage-9", "", 200, `"unknown_repositories":{"count":1,`},
		{"PATCH", "/v1/clients/c1", `{"new_repository":true}`, 200, `"former_repositories":["c1-old"]`},
		{"PATCH", "/v1/clients/c1", `{"new_repository":true}`, 409, "needs no new repository"},
	}...)
}
