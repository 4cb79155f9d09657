package sesam

import (
	"encoding/json"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
)

func TestOnlyKnownStatesSucceed(t *testing.T) {
	for letter := ' '; letter <= '~'; letter++ {
		got := statusOf(rest.Object{"state": string(letter)}) == fsm.Succeeded
		if want := strings.ContainsRune("0oO", letter); got != want {
			t.Errorf("state %q: got success %v, want %v", letter, got, want)
		}
	}

	for result, want := range map[string]fsm.Status{
		`{"state":"d"}`:                  unknownState,
		`{"state":"EXTERNAL"}`:           unknownState,
		`{"state":"SUPPRESSED"}`:         unknownState,
		`{"state":true}`:                 unknownState,
		`{}`:                             unknownState,
		`{"state":"d","resultsSts":"0"}`: unknownState,
		`{"state":0}`:                    fsm.Succeeded,
		`{"resultsSts":"X"}`:             fsm.Failed,
		`{"state":{"name":"ERROR"}}`:     fsm.Failed,
	} {
		var o rest.Object
		if err := json.Unmarshal([]byte(result), &o); err != nil {
			t.Fatal(err)
		}
		if got := observedResult(o).State; got != string(want) {
			t.Errorf("%s: got %q, want %q", result, got, want)
		}
	}
}

func TestFollowEnds(t *testing.T) {
	const result = `"savesetId":"SF1","task":"mail",`

	for _, c := range []struct {
		name    string
		started string // answer to the start
		results string
		status  fsm.Status
		says    string
		after   time.Duration
	}{
		{"success", `null`, `{` + result + `"state":"0"}`, fsm.Succeeded, "", 0},
		{"task as an object", `null`, `{"savesetId":"SF1","task":{"name":"mail"},"state":"1"}`, fsm.Warning, "", 0},
		{"unknown end", `null`, `{` + result + `"state":"d","stopTime":2e12}`, fsm.Failed, `state "d"`, 0},
		{"unknown phase", `null`, `{` + result + `"state":"z"}`, fsm.Failed, `state "z"`, followTimeout},
		{"suppressed", `null`, `{` + result + `"state":"SUPPRESSED","stopTime":2e12}`, fsm.Failed, "SUPPRESSED", 0},
		{"deleted", `null`, `{` + result + `"state":"DELETED"}`, fsm.Failed, "DELETED", 0},
		{
			"another run of the task succeeds", `[{"savesetId":"SI2"}]`,
			`{` + result + `"state":"0"},{"savesetId":"SI2","task":"mail","state":"X"}`,
			fsm.Failed, "SI2", 0,
		},
		{
			"a later run has a lower id", `null`,
			`{` + result + `"state":"0","startTime":2e12},` +
				`{"savesetId":"SI2","task":"mail","state":"X","startTime":1e12}`,
			fsm.Failed, "SI2", 0,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				server := &answers{of: map[string]string{
					"backups/find": "[]", "backupevents": "[]", "mediapools": "[]", "backups/start": c.started,
				}}
				client := server.client()

				backup, err := startBackup(t.Context(), client, &fsm.Launch{Task: "mail", Level: fsm.Full, Pool: "P"})
				if err != nil {
					t.Fatal(err)
				}

				server.of["backups/find"] = "[" + c.results + "]"

				begun := time.Now()
				last, err := awaitBackup(t.Context(), client, backup, time.Second, func(fsm.Progress) {})
				if err != nil {
					t.Fatal(err)
				}

				got := launchOutcome(last)
				if got.Status != c.status || !strings.Contains(got.Error, c.says) {
					t.Errorf("got %s with %q, want %s with %q", got.Status, got.Error, c.status, c.says)
				}
				if got := time.Since(begun).Truncate(time.Minute); got != c.after {
					t.Errorf("got the end after %v, want after %v", got, c.after)
				}
			})
		})
	}
}
