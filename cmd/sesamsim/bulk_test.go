package main

import (
	"fmt"
	"testing"
)

func TestBulk(t *testing.T) {
	for flag, key := range map[string]string{"--strict=false": "savesetId", "--strict": "saveset"} {
		args := []string{flag, "--tasks=150", "--nights=3", "--data-dir=" + t.TempDir()}
		newTestEnv(t, args...).end()
		env := newTestEnv(t, args...)

		all, savesets := env.get("backups"), map[any]bool{}
		for _, id := range all.column(key) {
			savesets[id] = true
		}

		if len(savesets) != 450 {
			t.Errorf("%s: got %d savesets, want 450", flag, len(savesets))
		}

		env.get(controlPath + "status").wantMembers(fmt.Sprintf(`{"bytes_sent":%d}`, len(all.text)))
	}
}

func TestBulkWithFiltersAndLimits(t *testing.T) {
	env := newTestEnv(t, "--tasks=6", "--nights=2")
	env.post("backups/find", `{"task":"task-00005","sesamDate":["2026-03-01"]}`).
		wantColumn("client", `[{"name":"client-00001"}]`)
	env.post("backups/find", `{"task":"task-00006"}`).wantJSON("[]")

	env.prepare(`backups/create {"task":"task-00005","state":"ERROR"}`)
	env.setLacks(`{"calls":[{"paths":["backups"],"limit":2}]}`).json()
	env.get("backups").wantColumn("task", `["task-00000","task-00001"]`)
	env.setLacks(`{"calls":[{"paths":["backups"],"limit":-2,"rename":{"state":"s"}}]}`).json()
	env.get("backups").wantColumn("s", `["SUCCESSFUL","ERROR"]`)

	env.clock.advance(day)
	env.post("backups/find", `{"task":"task-00005"}`).
		wantColumn("state", `["SUCCESSFUL","SUCCESSFUL","ERROR","SUCCESSFUL"]`)
}
