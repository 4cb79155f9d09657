package task_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

func TestRemoveSaysWhatStays(t *testing.T) {
	for total, want := range map[string]string{
		"0": "task web is removed\n",
		"1": "task web is removed; 1 backup stays until",
		"12": "task web is removed; 12 backups stay until you remove them: " +
			"bcm backup remove $(bcm backup list --task t1 ",
	} {
		w := clitest.New(t).On("GET /v1/tasks/web", 200, `{"id":"t1"}`).On("DELETE /v1/tasks/web", 204, "")
		w.On("GET /v1/backups", 200, `{"total":`+total+`}`)

		if got := w.Run("task", "remove", "web", "-y"); !strings.HasPrefix(got.Out, want) {
			t.Errorf("got %+v, want %q", got, want)
		}
	}
}
