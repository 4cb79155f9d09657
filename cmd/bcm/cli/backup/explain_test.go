package backup_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
	"bcm/cmd/bcm/cli/usage"
)

const runningDivision = `{"divided":true,"reason":"the task asks for 4 readers","requested_readers":4,
	"node":"backup-1","parts":120,"parts_done":83,"parts_running":1,"parts_failed":1,"parts_repeated":3,
	"readers":[
	{"node":"backup-1","parts":50,"files":1200300,"bytes":5368709120,"rate":10485760,"busy_seconds":512,
	"current_part":{"number":85,"name":"projects/2024","percent":25}},
	{"node":"backup-2","parts":33,"files":800000,"bytes":3221225472,"rate":8388608,"busy_seconds":384}],
	"refused":[{"node":"backup-3","reason":"this node does not see the same files"}],
	"repeated":[{"number":7,"name":"home/\u001b[2Jada","node":"backup-2","reason":"the reader was lost"}],
	"times":{"parts_seconds":520,"serial_seconds":12,"longest_part":"video","longest_part_seconds":95},
	"further_reader":{"text":"It would save up to 3m.","command":"bcm task update nas --readers 5"}}`

const noDivision = `{"divided":false,"reason":"one reader was asked for","requested_readers":1,
	"readers":[],"refused":[],"repeated":[],"further_reader":{"text":"The restore is too short to gain."}}`

func TestExplain(t *testing.T) {
	w := clitest.New(t).On("GET /v1/backups/b1/division", 200, runningDivision).
		On("GET /v1/jobs/j1/division", 200, noDivision)

	clitest.Golden(t, "explain-divided.txt", w.Run("backup", "explain", "b1").Out)
	clitest.Golden(t, "explain-undivided.txt", w.Run("job", "explain", "j1").Out)

	if got := w.Run("backup", "explain", "b1", "--json"); !clitest.SameJSON(t, got.Out, runningDivision) {
		t.Errorf("got %s, want the JSON of the API", got.Out)
	}
}

func TestReadersFlags(t *testing.T) {
	const job = `{"id":"j1","status":"queued"}`

	for line, want := range map[string]string{
		"task update nas --readers 4":                     `{"readers":4}`,
		"task update nas --readers auto --max-reads 16":   `{"max_reads":16,"readers":"auto"}`,
		"task update nas --max-reads auto":                `{"max_reads":0}`,
		"backup verify b1 --readers 2 -w=false":           `{"readers":2}`,
		"backup restore b1 --origin --readers 3 -w=false": `{"origin":true,"path":"/","readers":3}`,
	} {
		w := clitest.New(t).On("PATCH /v1/tasks/nas", 200, "{}").
			On("POST /v1/backups/b1/verify", 202, job).
			On("POST /v1/backups/b1/restore", 202, job)

		got := w.Run(strings.Fields(line)...)
		if got.Code != 0 || !strings.HasSuffix(w.LastRequest(), " "+want) {
			t.Errorf("%s: got %+v after %s, want success after the body %s", line, got, w.LastRequest(), want)
		}
	}
}

func TestBadReadersFlagsSendNothing(t *testing.T) {
	for _, line := range []string{
		"task update nas --readers 0",
		"task update nas --readers=",
		"task update nas --readers 2.5",
		"task update nas --max-reads -1",
		"task add nas --client c --path /srv --readers many",
		"backup verify b1 --readers -2",
		"backup restore b1 --origin --readers all",
		"storage repository restore r s --node n --target /t --readers x",
	} {
		w := clitest.New(t)
		got := w.Run(strings.Fields(line)...)
		if got.Code != usage.ExitUsage || !strings.Contains(got.Err, "write a number") {
			t.Errorf("%s: got %+v, want exit code %d and %q in the message",
				line, got, usage.ExitUsage, "write a number")
		}
		if len(w.Requests) > 0 {
			t.Errorf("%s: got %q, want no request", line, w.Requests)
		}
	}
}
