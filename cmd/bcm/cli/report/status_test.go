package report_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

func TestStatusShowsWhatTheUserMayRead(t *testing.T) {
	w := clitest.New(t).
		On("GET /v1/stats", 403, `{"status":403,"code":"denied","detail":"no right"}`).
		On("GET /v1/protection", 200, `{"by_status":{"overdue":1,"protected":79,"new":0}}`).
		On("GET /v1/upcoming", 200, `{"items":[{"task":"web","at":"2026-03-01T21:00:00Z"}]}`).
		On("GET /v1/alerts", 200, `{"items":[{"severity":"critical","harm":"db-1 is overdue","cause":"It is off"},
			{"severity":"notice","harm":"There is one manager"},{"severity":"notice","kind":"no_state_copies"}]}`)

	want := `Next 24 hours  1 task; the task web starts in 9h
Clients        79 protected, 1 overdue
Passphrase     not set; a recovery after the loss of all managers needs one: bcm operator state-copies set
Problems       critical: db-1 is overdue
                 It is off
`
	got := w.Run("status")
	if got.Code != 3 || got.Out != want {
		t.Errorf("got %+v, want exit code 3 and\n%s", got, want)
	}
}

func TestStatusShowsOnlyConsequencesThatAddSomething(t *testing.T) {
	tests := []struct {
		consequence string
		shown       bool
	}{
		{`"severity":"warning","harm":"db-1 has no backup"`, false},
		{`"severity":"critical","harm":"db-1 has no backup"`, true},
		{`"severity":"warning","harm":"db-1 has no drill"`, true},
	}
	for _, tt := range tests {
		got := clitest.New(t).
			On("GET /v1/stats", 200, `{}`).
			On("GET /v1/protection", 200, `{}`).
			On("GET /v1/upcoming", 200, `{}`).
			On("GET /v1/alerts", 200, `{"items":[{"id":"a","severity":"warning","harm":"db-1 has no backup"},
				{"id":"b","caused_by":"a",`+tt.consequence+`}]}`).
			Run("status")
		if got.Code != 3 || strings.Contains(got.Out, "↳") != tt.shown {
			t.Errorf("%s: got %+v, want it shown: %v", tt.consequence, got, tt.shown)
		}
	}
}
