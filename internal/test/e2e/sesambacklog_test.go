package e2e

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"
	"time"

	"bcm/internal/test/testenv"
)

func TestNeglectedServerSendsOneMessage(t *testing.T) {
	testenv.Long(t, "it waits for several reads of a server")
	t.Parallel()
	g := newNotifyingGrid(t, time.Second,
		"--demo=false", "--managers", "1", "--storages", "0", "--backup-managers", "0", "--sesam", "0")
	hook := newWebhookReceiver(t)
	g.mustCall(http.MethodPost, "/v1/receivers",
		object{"name": "hook", "type": "webhook", "url": hook.URL, "severity": "warning"}, nil)

	// Each message that is not expected would arrive before the next step's, and so change the count.
	await := func(count int, text string) {
		g.eventually("a message says "+text, func() error {
			all, _ := hook.messages("alert")
			if len(all) != count || !strings.Contains(all[count-1].text, text) {
				return fmt.Errorf("got %v, want %d messages", all, count)
			}

			return nil
		})
	}

	await(1, "the only manager")

	// A result that the server drops after the first read would be a new problem.
	s := g.addModelServer("branch", "UTC", rand.New(rand.NewPCG(1, 0)), "--strict", "--keep-expired")
	await(2, "clients need attention on branch")

	s.create("datastores/create", object{"name": "FULL", "total": 100 << 30, "used": 99 << 30})
	await(3, "Datastore FULL of branch")

	s.now = time.Now()
	for _, task := range s.tasks {
		status, failed := task.verdict()
		if status == "overdue" && !failed && !task.disabled {
			s.addRun(task.name, modelRun{state: "ERROR", level: "FULL"}, object{})
			break
		}
	}

	await(4, "is not backed up")
}
