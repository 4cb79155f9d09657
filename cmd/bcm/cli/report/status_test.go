package report_test

import (
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

func TestStatusShowsWhatTheUserMayRead(t *testing.T) {
	w := clitest.New(t).
		On("GET /v1/stats", 403, `{"status":403,"code":"denied","detail":"no right"}`).
		On("GET /v1/protection", 200, `{"by_status":{"overdue":1,"protected":79,"new":0}}`).
		On("GET /v1/upcoming", 200, `{"items":[{"task":"web","at":"2026-03-01T21:00:00Z"}]}`).
		On("GET /v1/alerts", 200, `{"items":[{"severity":"critical","harm":"db-1 is overdue","cause":"It is off"},
			{"severity":"notice","harm":"There is one manager"}]}`)

	want := `Next 24 hours  1 task, first web in 9h
Clients        79 protected, 1 overdue
Problems       critical: db-1 is overdue
                 It is off
`
	got := w.Run("status")
	if got.Code != 3 || got.Out != want {
		t.Errorf("got %+v, want exit code 3 and\n%s", got, want)
	}
}
