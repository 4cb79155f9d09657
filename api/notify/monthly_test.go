package notify

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"bcm/fsm"
)

func monthlyReport(_ *fsm.View, month string) (MonthlyReport, error) {
	return MonthlyReport{Summary: "all well", Files: []File{{Name: month + ".csv", Type: "text/csv"}}}, nil
}

func TestMonthlyReportComesOnceWithItsFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, rule := newGrid(t), always
		rule.Monthly = true
		g.receiver("auditor", rule)
		g.receiver("ops", always)

		year, month, _ := time.Now().UTC().Date()
		name := time.Now().UTC().Format(fsm.MonthLayout)
		time.Sleep(time.Until(time.Date(year, month+1, 1, 5, 0, 0, 0, time.UTC)))

		end := g.lead()
		g.expect(59 * time.Minute)
		time.Sleep(5 * time.Minute)
		end()

		if len(g.got) != 1 || !slices.ContainsFunc(g.got[0].Files, func(f File) bool { return f.Name == name+".csv" }) {
			t.Errorf("got %+v, want one message with the file of %s", g.got, name)
		}

		defer g.lead()() // another leader
		g.expect(time.Hour, "auditor@example.org bcm: report of "+name+": all well")
	})
}

func TestFilesAreAttached(t *testing.T) {
	server := new(MailServer)
	server.From = "bcm@example.org"

	msg, err := server.compose([]string{"a@example.org"}, Message{Files: []File{{Name: "r.csv", Type: "text/csv"}}})
	if err != nil {
		t.Fatal(err)
	}

	var got strings.Builder
	_, err = msg.WriteTo(&got)
	if want := `attachment; filename="r.csv"`; !strings.Contains(got.String(), want) {
		t.Errorf("got %q and %v, want %q in it", got.String(), err, want)
	}
}
