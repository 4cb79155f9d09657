package health_test

import (
	"fmt"
	"testing"

	"bcm/api/notificationapi"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// BenchmarkIdleAlerts measures what the leader of an idle grid with a receiver does every ten
// seconds, for 10,000 protected clients.
func BenchmarkIdleAlerts(b *testing.B) {
	env := resttest.Populated(b)
	storages := []string{"n2"}
	for i := range 10_000 {
		id := fmt.Sprintf("web-%05d", i)
		repository := fsm.NewRepository{ID: id, Password: []byte("x")}
		env.Must(b, "user:admin", &command.CreateClient{ID: id, Name: id, Repository: repository},
			&command.CreateTask{
				ID:       id,
				Name:     id,
				Client:   id,
				Source:   fsm.Source{Paths: []string{"/srv"}},
				Schedule: "nightly",
			})

		env.Must(b, "plan:assign", &command.PutAssignment{Client: id, Managers: []string{"n1"}, Storages: storages})
		env.StartBackup(b, id, id)
		env.Must(b, "node:n1", &command.FinishBackup{ID: id, Attempt: 1, Outcome: fsm.Outcome{
			Status:   fsm.Succeeded,
			Snapshot: id,
			Stats:    fsm.Stats{Files: 1},
		}})
	}

	for b.Loop() {
		all, err := notificationapi.CurrentAlerts(env.API, env.Current())
		if err != nil || len(all) > 9 {
			b.Fatal(len(all), err)
		}
	}
}
