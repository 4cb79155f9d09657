package cli_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"bcm/cmd/bcm/cli/clitest"
	"bcm/fsm"
	"bcm/fsm/command"
)

func newTaskHarness(t *testing.T) (*clitest.Harness, *singleManager) {
	w, s := newAPIHarness(t)
	for _, args := range []string{"client add c", "task add t --client c --path /a --label team=shop"} {
		if got := w.Run(strings.Fields(args)...); got.Code != 0 {
			t.Fatalf("%s: got %+v, want exit code 0", args, got)
		}
	}

	return w, s
}

func (s *singleManager) task() *fsm.Task {
	task, _ := s.state.Now().Tasks.Named("t")
	return task
}

// Somebody else changes the task just before a request of the command arrives.
func TestTaskUpdateKeepsAChangeThatComesBetween(t *testing.T) {
	for _, c := range []struct {
		args        string
		before      int // the number of the request that changes something
		code, daily int
	}{
		{args: "t --secret-file KEY=-", before: 1, daily: 7},
		{args: "--where team --yes", before: 1, code: 1},
		{args: "--where team --yes", before: 2, code: 1},
	} {
		w, s := newTaskHarness(t)
		api, changes := w.Handler, 0
		w.Handler = http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPatch {
				changes++
			}
			if r.Method == http.MethodPatch && changes == c.before {
				s.must(t, "user:admin", &command.UpdateTask{ID: s.task().ID, Retention: &fsm.Retention{Yearly: 10}})
			}

			api.ServeHTTP(out, r)
		})

		got := w.Run(strings.Fields("task update --keep-daily 7 " + c.args)...)
		want := fsm.Retention{Daily: c.daily, Yearly: 10}
		if got.Code != c.code || s.task().Retention != want {
			t.Errorf("%s: got %+v and %+v, want exit code %d and %+v", c.args, got, s.task().Retention, c.code, want)
		}
	}
}

// A manager that is cut off answers plain reads from its old state.
func TestTaskUpdateIgnoresAnOldState(t *testing.T) {
	w, s := newTaskHarness(t)
	api := w.Handler

	var old *httptest.ResponseRecorder
	w.Handler = http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet || r.URL.Path != "/v1/tasks/t" || r.URL.Query().Has("consistent") {
			api.ServeHTTP(out, r)
			return
		}
		if old == nil {
			old = httptest.NewRecorder()
			api.ServeHTTP(old, r)
		}

		out.Header().Set("ETag", old.Header().Get("ETag"))
		_, _ = out.Write(old.Body.Bytes())
	})

	for _, flags := range []string{"--path /a --path /b", "--exclude *.tmp", "--keep-yearly 10", "--keep-daily 7"} {
		if got := w.Run(strings.Fields("task update t " + flags)...); got.Code != 0 {
			t.Fatalf("%s: got %+v, want exit code 0", flags, got)
		}
	}

	task := s.task()
	if len(task.Source.Paths) != 2 || len(task.Source.Exclude) != 1 || task.Retention.Yearly != 10 {
		t.Errorf("got %+v and %+v, want all four changes", task.Source, task.Retention)
	}
}

func TestTaskUpdateKeepsTheOtherPartOfRetries(t *testing.T) {
	w, s := newTaskHarness(t)
	for _, flags := range []string{"--retry 2 --retry-pause 5m", "--retry-pause 7m", "--retry 4"} {
		if got := w.Run(strings.Fields("task update t " + flags)...); got.Code != 0 {
			t.Fatalf("%s: got %+v, want exit code 0", flags, got)
		}
	}

	got := s.task().Retry
	if got.Attempts != 4 || got.Pause != 7*time.Minute {
		t.Errorf("got %+v, want 4 attempts and a pause of 7 minutes", got)
	}
}
