package backupapi_test

import (
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

func TestShortNamesOfBackups(t *testing.T) {
	env := resttest.Populated(t)
	source := &fsm.Source{Paths: []string{"/x"}}
	env.Must(t, "user:admin", &command.CreateBackup{ID: "kq3fabc", Client: "c1", Source: source})

	for path, want := range map[string]string{"kq3f": "kq3fabc", "kq3fa…": "kq3fabc", "files": "b2"} {
		if got := env.Want(t, 200, "GET", "/v1/backups/"+path, "")["id"]; got != want {
			t.Errorf("%s: got the backup %v, want %s", path, got, want)
		}
	}

	if got := env.Want(t, 200, "GET", "/v1/backups/files/diff", "")["backup"]; got != "b1" {
		t.Errorf("got the difference of %v, want that of the newest good backup b1", got)
	}

	env.Want(t, 404, "GET", "/v1/backups/kq3", "")
	env.Want(t, 404, "DELETE", "/v1/backups/files", "") // the newest one may be another than the user has seen
}
