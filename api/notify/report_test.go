package notify

import (
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/fsmtest"
)

func TestReportHidesNoMachineWithoutABackup(t *testing.T) {
	absent := Alert{Kind: "client_not_joined", Severity: fsm.SeverityWarning, Text: "db-1 is not in the grid"}
	v := fsmtest.Populated(t).View()

	for protected, want := range []string{"0 of 2 clients protected", "1 of 2 clients protected", "all 2 clients"} {
		got := dailyReport(v, Protection{Clients: 2, Protected: protected}, []Alert{absent}, time.Now())
		if !strings.Contains(got, want) || !strings.Contains(got, absent.Text) {
			t.Errorf("got this report, want %q and %q:\n%s", want, absent.Text, got)
		}
	}
}
