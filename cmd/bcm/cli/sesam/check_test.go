package sesam_test

import (
	"encoding/json"
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
	"bcm/cmd/bcm/cli/usage"
)

const failedCheck = `{"features":[{"name":"users","status":"fails","detail":"refused","consequence":"no sync",` +
	`"error":"ada is locked"}]}`

func TestCheckShowsErrorsOnlyInText(t *testing.T) {
	for _, flag := range []string{"--yes", "--json"} {
		got := clitest.New(t).On("POST /v1/nodes/s1/check", 200, failedCheck).Run("server", "check", "s1", flag)
		if got.Code != usage.ExitUnmet || !strings.Contains(got.Out, "no sync") {
			t.Errorf("%s: got %+v, want exit code 3 and the consequence", flag, got)
		}
		if named := strings.Contains(got.Out+got.Err, "ada"); named == (flag == "--json") {
			t.Errorf("%s: got %+v, want the name only in text", flag, got)
		}
	}
}

func TestAddOnlyWarnsOfFailedCheck(t *testing.T) {
	w := clitest.New(t).On("POST /v1/nodes", 200, sesamRow(5, "joining", "")).
		On("GET /v1/nodes/s1", 200, sesamRow(6, "online", "")).On("POST /v1/nodes/s1/check", 200, failedCheck)
	w.Stdin = "secret\n"

	const add = "node add s --roles sesam-server --address s --user a --fingerprint ab --password-file - --json"
	got := w.Run(strings.Fields(add)...)
	if got.Code != 0 || !json.Valid([]byte(got.Out)) || !strings.Contains(got.Err, "users fails") {
		t.Errorf("got %+v, want success, the node and a warning", got)
	}
}

func TestCheckRefusesBadInput(t *testing.T) {
	nobody := clitest.UnusedAddress(t)
	for args, code := range map[string]int{
		"":                             usage.ExitUsage,
		"s1 --user a":                  usage.ExitUsage,
		"s1 --write":                   usage.ExitUsage,
		"s1 --backup=":                 usage.ExitUsage,
		"--user a --address ftp://":    usage.ExitUsage,
		"--address " + nobody:          usage.ExitUsage,
		"--user a --address " + nobody: usage.ExitUnmet,
	} {
		w := clitest.New(t)
		got := w.Run(strings.Fields("server check " + args)...)
		if got.Code != code || len(w.Requests) > 0 {
			t.Errorf("%q: got %+v and %q, want exit code %d and no request", args, got, w.Requests, code)
		}
	}
}
