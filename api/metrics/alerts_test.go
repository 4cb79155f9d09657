package metrics_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

func TestAlertsNameFewObjects(t *testing.T) {
	env := resttest.Populated(t)
	env.AddServer(t, "v1", "sesam-1") // its users differ from the cluster's
	for i := range 130 {
		id := fmt.Sprint("idle-", i)
		repository := fsm.NewRepository{ID: id, Password: []byte("x")}
		env.Must(t, "user:admin", &command.CreateClient{ID: id, Name: id, Repository: repository})
		env.Must(t, "user:admin", &command.CreateTask{
			ID:       id,
			Name:     id,
			Client:   id,
			Source:   fsm.Source{Paths: []string{"/srv"}},
			Schedule: "nightly",
		})
	}

	env.Tick(72 * time.Hour)
	exported := env.Ask(t, "GET", "/metrics", "").Body.String()

	for kind, want := range map[string]int{"backup_overdue": 101, "sync_conflict": 1} {
		series := `bcm_alerts{kind="` + kind + `"`
		got := strings.Count(exported, series)
		if got != want || !strings.Contains(exported, series+`,object=""`) {
			t.Errorf("%s has %d series, want %d with one that names no object", kind, got, want)
		}
	}
}
