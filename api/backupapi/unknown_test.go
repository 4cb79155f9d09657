package backupapi_test

import (
	"testing"

	"bcm/api/resttest"
)

func TestUnknownRepositories(t *testing.T) {
	const list = "/v1/unknown-repositories"

	env := resttest.Populated(t)
	env.FindRepository(t, "x1", "c1")
	env.FindRepository(t, "x2", "c1")
	env.FindRepository(t, "x3", "")

	runVolumeSteps(t, env, []volumeStep{
		{"GET", list, "", 200, `"total":3`},
		{"GET", "/v1/nodes/storage-9", "", 200, `"unknown_repositories":{"count":3,`},
		{"POST", "/v1/nodes/storage-9/reclaim", "{}", 200, `"repositories":[]`},
		{"POST", "/v1/nodes/storage-9/reclaim", `{"repository":"x3"}`, 409, "bcm storage repository remove x3"},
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
