package task_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

func TestUpdateSaysWhatItDeletes(t *testing.T) {
	const deletes = `"deletes":[{"task":"my web","backups":26}]`
	const undo = "the retention deletes 26 backups; if that is a mistake, correct it, then run:\n" +
		"  bcm backup undelete --task 'my web'\n"

	for args, want := range map[string]string{
		"t1":           "task t1 is changed\n" + undo,
		"--where team": "make 1 change and delete 26 backups",
		"--where team -y": "~ task my web\n    retention: all -> 10 yearly; deletes 26 backups now\n" +
			"1 change made\n" + undo,
	} {
		w := clitest.New(t).On("GET /v1/tasks/t1", 200, `{"id":"t1"}`).On("PATCH /v1/tasks/t1", 200, "{"+deletes+"}")
		w.On("GET /v1/tasks", 200, clitest.ListOf(`{"id":"t1"}`))
		w.On("PATCH /v1/tasks", 200, `{"applied":true,"changes":[{"action":"update","kind":"task","name":"my web",
			"fields":[{"field":"retention.yearly"}],"retention":{"old":"all","new":"10 yearly"},`+deletes+`}]}`)

		got := w.Run(strings.Fields("task update --keep-yearly 10 " + args)...)
		if !strings.Contains(got.Out+got.Err, want) {
			t.Errorf("%s: got %+v, want %q", args, got, want)
		}
	}
}
