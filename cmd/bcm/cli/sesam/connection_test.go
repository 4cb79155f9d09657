package sesam_test

import (
	"fmt"
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
	"bcm/cmd/bcm/cli/usage"
)

// sesamRow returns a SEP sesam server as of an index. Its connection changes at index 5.
func sesamRow(index int, status, reason string) string {
	return fmt.Sprintf(
		`{"id":"s1","name":"sesam-1","index":%d,"status":%q,"reason":%q,"roles":["sesam-server"],`+
			`"server":{"address":"https://s1:11401","via":"%t"}}`,
		index, status, reason, index < 5)
}

func TestWaitForServerConnection(t *testing.T) {
	shown := `{"fingerprint":"ab","release":"5.2","subject":"CN=s1","issuer":"CN=s1",` +
		`"not_after":"2027-01-01T00:00:00Z"}`
	for args, x := range map[string]struct {
		request, then      string
		code               int
		wantText, requests string
	}{
		"node add sesam-1 --roles sesam-server --address https://s1:11401 --user a --password-file - -y": {
			"POST /v1/nodes", sesamRow(6, "online", ""), 0, "server sesam-1 is connected", `"fingerprint":"ab"`},
		"node add sesam-1 --roles sesam-server --address https://s1:11401 --user a --password-file - -y -q": {
			"POST /v1/nodes", sesamRow(6, "offline", "wrong password"), usage.ExitUnmet, "s1\\n", `"fingerprint":"ab"`},
		"node update sesam-1 --password-file -": {
			"PATCH /v1/nodes/sesam-1",
			sesamRow(6, "offline", "wrong password"),
			usage.ExitUnmet,
			"belongs to the grid, but offline: wrong password; " +
				"fix the connection with: bcm server update sesam-1 --password, --trust, --address or --via",
			`{"password":"secret word"}`,
		},
		"node update sesam-1 --trust --yes": {
			"PATCH /v1/nodes/sesam-1",
			sesamRow(6, "online", ""),
			0,
			"server sesam-1 is connected",
			`{"fingerprint":"ab"}`,
		},
		"node update sesam-1 --via near --wait=false": {
			"PATCH /v1/nodes/sesam-1", "", 0, "node sesam-1 is changed", `{"via":"near"}`},
		"node update sesam-1 --site fra1 --label a=b": {
			"PATCH /v1/nodes/sesam-1", "", 0, "node sesam-1 is changed", `{"labels":{"a":"b"},"site":"fra1"}`},
	} {
		w := clitest.New(t).On("POST /v1/nodes/probe", 200, shown).
			On("GET /v1/nodes/sesam-1", 200, sesamRow(4, "offline", "before")).
			On(x.request, 200, sesamRow(5, "offline", "before"))
		if x.then != "" {
			w.On("GET /v1/nodes/s1", 200, sesamRow(5, "offline", "before")).On("GET /v1/nodes/s1", 200, x.then)
		}

		w.Stdin = "secret word\n"
		got := w.Run(strings.Fields(args)...)
		if got.Code != x.code ||
			!strings.Contains(fmt.Sprintf("%s%s", got.Out, got.Err), strings.ReplaceAll(x.wantText, `\n`, "\n")) {
			t.Errorf("%s: %+v", args, got)
		}
		if requests := strings.Join(w.Requests, "\n"); !strings.Contains(requests, x.requests) {
			t.Errorf("%s asked %s", args, requests)
		}
	}
}

func TestNoWaitWithUnchangedConnection(t *testing.T) {
	for status, code := range map[string]int{"online": 0, "offline": usage.ExitUnmet} {
		w := clitest.New(t).On("GET /v1/nodes/sesam-1", 200, sesamRow(6, status, "")).
			On("PATCH /v1/nodes/sesam-1", 200, sesamRow(7, status, "")).
			On("GET /v1/nodes/s1", 200, sesamRow(7, status, ""))
		got := w.Run("node", "update", "sesam-1", "--user", "a")
		if got.Code != code || strings.Contains(got.Err, "has not been contacted yet") {
			t.Errorf("%s: got %+v, want exit code %d and no %q in the message",
				status, got, code, "has not been contacted yet")
		}
	}
}

func TestInvalidNodeUpdates(t *testing.T) {
	for _, bad := range []string{
		"node update sesam-1",
		"node update --site x",
		"node update sesam-1 --trust --fingerprint ab",
		"node update sesam-1 --label x",
	} {
		w := clitest.New(t)
		got := w.Run(strings.Fields(bad)...)
		if got.Code != usage.ExitUsage || got.Err == "" {
			t.Errorf("%s: got %+v, want exit code %d and a message", bad, got, usage.ExitUsage)
		}
		if len(w.Requests) > 0 {
			t.Errorf("%s: got %q, want no request", bad, w.Requests)
		}
	}
}
