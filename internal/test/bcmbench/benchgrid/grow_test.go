package benchgrid

import (
	"net/http"
	"testing"

	"bcm/internal/test/testenv"
)

// The managers must load the snapshot that Grow writes, or the benchmark would measure an empty grid.
func TestGrow(t *testing.T) {
	g, err := Start(t.Context(), testenv.Program(t, "bcm"), Shape{Managers: 1, BackupManagers: 1, Storages: 2})
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() {
		if err := g.Stop(); err != nil {
			t.Error(err)
		}
	})

	if err := g.Grow(t.Context(), Size{Clients: 10, Tasks: 4, Backups: 12}); err != nil {
		t.Fatal(err)
	}
	if err := g.AwaitWrite(t.Context(), g.Managers); err != nil {
		t.Fatal(err)
	}

	for list, want := range map[string]int{"clients": 10 + 1, "tasks": 4, "backups": 12} { // with the probe client
		var got struct{ Total int }
		if err := g.Call(t.Context(), http.MethodGet, "/v1/"+list, nil, &got); err != nil {
			t.Fatal(err)
		}
		if got.Total != want {
			t.Errorf("got %d %s, want %d", got.Total, list, want)
		}
	}
}
