package reportapi_test

import (
	"strings"
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
)

// withTwoServers returns a grid on the first of March. Both servers have a client erp, which had two good backups
// and a failed one at the start of February, and a good one today.
func withTwoServers(t *testing.T) (last resttest.WatchedServer) {
	env := resttest.New(t)
	for _, name := range []string{"a", "b"} {
		last = env.WatchServer(t, name)
		last.SetClients("erp")
		runs := last.Good(0)
		runs.FirstAt = runs.FirstAt.Add(-28 * fsm.Day)
		runs.Months = []fsm.MonthRuns{{
			Month:   "2026-02",
			Runs:    3,
			Good:    2,
			Warning: 1,
		}}

		last.Read(resttest.Summaries{"erp-all": runs},
			fsm.NewClientMonth("erp", "2026-02", []fsm.DayFigures{{Succeeded: 1}, {Warning: 1}, {Failed: 1}}),
			fsm.NewClientMonth("erp", "2026-03", []fsm.DayFigures{{Succeeded: 1}}))
	}

	return last
}

func TestHistoryOfServers(t *testing.T) {
	s := withTwoServers(t)
	s.Mentions(t, "/v1/history", `"day":"2026-02-03","result":"failed"`, true) // fills the cache
	s.Read(nil, fsm.NewClientMonth("erp", "2026-03", []fsm.DayFigures{{Succeeded: 2}}))

	for query, want := range map[string]float64{
		"": 7, "days=28": 5, "origin=a": 3, "origin=cluster": 0, "client=erp": 7, "client=b/erp": 4,
		"client=erp&origin=a": 3, "label=team": 0, "client=" + fsm.RemoteObjectID(s.ID, fsm.ServerClient, "erp"): 4,
	} {
		total, _ := s.Want(t, 200, "GET", "/v1/history?"+query, "")["total"].(map[string]any)
		if total["good"] != want {
			t.Errorf("%q: got %v good backups, want %v", query, total["good"], want)
		}
	}

	s.Mentions(t, "/v1/history?task=a/erp-all", "kept by client", true)
	s.Want(t, 201, "POST", "/v1/clients", `{"name":"erp"}`)
	s.Mentions(t, "/v1/history?client=erp", `"result":"good"`, false)
}

func TestReportOfServers(t *testing.T) {
	s := withTwoServers(t)
	for _, want := range []string{
		"4 problems; 4 good backups", "a/erp: 26 days without a good backup",
		"erp-all of erp on b: 1 failed or cancelled backup",
		`"good":2,"warning":1,"failed":1,"status":"protected"`, `"days":["good","good","failed","none"`,
	} {
		s.Mentions(t, "/v1/report", want, true)
	}

	s.Mentions(t, "/v1/report/html?origin=a", "kept by a", true)
	s.Mentions(t, "/v1/report/html?origin=a", "b/erp", false)
	s.Mentions(t, "/v1/report?month=2026-01", "No data", true)

	for _, task := range []string{"erp-all", "(all tasks)"} {
		got := s.Ask(t, "GET", "/v1/report/csv?month=2026-02", "").Body.String()
		if strings.Count(got, "2026-02,erp,") != 2 || strings.Count(got, task) != 2 {
			t.Errorf("got %s, want only a row for %s of each server", got, task)
		}

		s.Tick(31 * fsm.Day)
	}
}
