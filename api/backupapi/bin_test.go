package backupapi_test

import (
	"fmt"
	"testing"

	"bcm/api/resttest"
)

func TestEmptyingTheBinSparesAPinnedBackup(t *testing.T) {
	env := resttest.Populated(t)
	env.AddToBin(t, "pinned")
	env.AddToBin(t, "other")

	b, _ := env.Current().Backups.Get("pinned")
	b.Pinned = true // as a restore of the state with version 0.11.0 did

	env.Want(t, 409, "POST", "/v1/bin/empty", `{"backups":["pinned","other"]}`)
	if got := env.Want(t, 200, "POST", "/v1/bin/empty", `{"all":true}`)["backups"]; fmt.Sprint(got) != "[other]" {
		t.Errorf("deleted %v, want only the other backup", got)
	}
	env.Want(t, 409, "POST", "/v1/bin/empty", `{"all":true}`)
}
