package command_test

import (
	"io"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
	"bcm/fsm"
)

func TestCommandsFollowTheManagers(t *testing.T) {
	w, removed := clitest.New(t), clitest.New(t).On("GET /livez", 200, "")
	added := clitest.New(t).On("GET /livez", 200, "").On("GET /v1/nodes", 200, clitest.ListOf(clitest.NodeRow))

	var second, leader atomic.Value
	w.Handler = http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		out.Header()[fsm.ManagersHeader] = []string{w.Server.URL, second.Load().(string)}
		out.Header().Set("Bcm-Leader", leader.Load().(string))
		out.Header().Set("Content-Type", "application/json")
		if r.URL.Path == "/v1/login" {
			io.WriteString(out, loggedIn)
		} else {
			io.WriteString(out, clitest.ListOf(clitest.NodeRow))
		}
	})

	run := func(named *clitest.Harness, leading string, args ...string) {
		t.Helper()
		second.Store(named.Server.URL)
		leader.Store(leading)
		if got := w.Run(args...); got.Code != 0 {
			t.Fatalf("%v: got %+v, want exit code 0", args, got)
		}
	}

	delete(w.Env, "BCM_TOKEN")
	w.Terminal, w.Stdin = true, "ada\n"
	w.Secrets = []string{"pass word"}
	run(removed, "m1", "login")

	w.Env = map[string]string{}
	run(added, "m1", "node", "list")
	run(added, "m1", "node", "list")
	tries := len(added.Requests)
	run(removed, "", "node", "list") // a manager without a leader may be behind

	stored, _ := os.ReadFile(sessionPath(w))
	if strings.Contains(string(stored), removed.Server.URL+`"`) || tries != 1 {
		t.Errorf("got %s after the requests %q, want only the new manager, tried once", stored, added.Requests)
	}

	w.Server.Close()
	run(added, "m1", "node", "list")
}
