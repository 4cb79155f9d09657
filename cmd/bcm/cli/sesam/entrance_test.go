package sesam_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
	"bcm/cmd/bcm/cli/usage"
)

func TestShowEntrances(t *testing.T) {
	server := `,"server":{"address":"https://sesam-1:11401","user":"bcm","fingerprint":"ab","via":"",
		"carrier":"manager-1","drift_policy":"repair","passthrough":true,"sni":"sesam-1.example.org",
		"entrances":[{"listen":18401},{"listen":11000,"to":11000},{"listen":18000,"to":11001}],"error":"",
		"lacks":{},"ways":[
		{"way":"passthrough","listen":0,"at":["https://m1:7443/sesam/sesam-1"],"closed":{}},{"way":"sni","listen":0,
		"at":["https://sesam-1.example.org:7447"],"closed":{}},{"way":"port","listen":18401,
		"at":["https://m1:18401"],"closed":{"manager-2":"another program listens at it"}},{"way":"data",
		"listen":11000,"at":["m1:11000"],"closed":{}},{"way":"data","listen":18000,"at":["m1:18000"],
		"closed":{}}]}}`

	w := clitest.New(t).On("GET /v1/nodes/backup-1", 200,
		strings.TrimSuffix(strings.TrimSpace(clitest.NodeRow), "}")+server)
	got := w.Run("node", "show", "backup-1")
	for _, want := range []string{
		"Base address      https://m1:7443/sesam/sesam-1\n",
		"By name           https://sesam-1.example.org:7447\n",
		"the name must resolve to the managers\n",
		"programs with Basic login can use any of these",
		"Port 18401        https://m1:18401\n",
		"not at manager-2: another program listens at it\n",
		"Data 11000        m1:11000\n",
		"Data 18000:11001  m1:18000\n",
	} {
		if got.Code != 0 || !strings.Contains(got.Out, want) {
			t.Errorf("no %q in\n%s%s", want, got.Out, got.Err)
		}
	}
}

// An error that also appears as a field error is printed once.
func TestEntranceConflict(t *testing.T) {
	const wantText = "port 18401 is an entrance of server sesam-2; choose another one"
	w := clitest.New(t).On("PATCH /v1/nodes/sesam-1", 409,
		`{"status":409,"code":"conflict","detail":"`+wantText+
			`","errors":[{"field":"entrances","message":"`+wantText+`"}]}`)

	got := w.Run("server", "entrances", "sesam-1", "--port", "18401")
	if got.Code != usage.ExitFailed || got.Err != "bcm: "+wantText+"\n" {
		t.Errorf("got %+v, want exit code %d and the message %q", got, usage.ExitFailed, "bcm: "+wantText+"\n")
	}
}

func TestInvalidEntrances(t *testing.T) {
	for _, bad := range []string{
		"server entrances sesam-1",
		"server entrances --port 1",
		"server entrances sesam-1 --port x",
		"server entrances sesam-1 --port 1:x",
		"server entrances sesam-1 --port 1:2:3",
		"server entrances sesam-1 --port :1",
		"client assign web-1",
		"client assign web-1 a b",
		"client assign web-1 a --none",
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
