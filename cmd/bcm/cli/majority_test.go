package cli_test

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"bcm/fsm"
)

// Without a majority of managers, a change fails at the first attempt and the message lists
// the missing ones. Reading works, and saving a snapshot warns that it may lack recent
// changes.
func TestCommandsWithoutAMajority(t *testing.T) {
	w, s := newAPIHarness(t)
	requests := 0
	handler := w.Handler
	w.Handler = http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		requests++
		handler.ServeHTTP(out, r)
	})

	s.alone = &fsm.Error{
		Code:    fsm.Unavailable,
		Message: "2 of 3 managers cannot be reached",
		Fields: []fsm.FieldError{
			{Field: "manager-1", Message: "running"},
			{Field: "manager-2", Message: "not reached"},
		},
	}

	got := w.Run("group", "create", "g1")
	if requests != 1 {
		t.Errorf("got %d requests for a change, want 1", requests)
	}
	if got.Code != 1 {
		t.Errorf("a change: got %+v, want exit code 1", got)
	}

	for _, want := range []string{"bcm: 2 of 3 managers cannot be reached\n", "  manager-2: not reached\n"} {
		if !strings.Contains(got.Err, want) {
			t.Errorf("a change: got the message %q, want %q in it", got.Err, want)
		}
	}

	got = w.Run("node", "list")
	if got.Code != 0 || !strings.Contains(got.Out, "manager-1") {
		t.Errorf("reading: got %+v, want exit code 0 and %q in the output", got, "manager-1")
	}

	file := filepath.Join(t.TempDir(), "s")
	got = w.Run("operator", "snapshot", "save", file)
	if got.Code != 0 || !strings.Contains(got.Err, "may lack the newest changes") {
		t.Errorf("saving: got %+v, want exit code 0 and %q in the message", got, "may lack the newest changes")
	}

	got = w.Run("operator", "snapshot", "inspect", file)
	if got.Code != 0 || !strings.Contains(got.Out, "grid") {
		t.Errorf("what was saved: got %+v, want exit code 0 and %q in the output", got, "grid")
	}

	s.alone = nil
	got = w.Run("operator", "snapshot", "save", file+"2")
	if got.Code != 0 || got.Err != "" {
		t.Errorf("saving with a leader: got %+v, want exit code 0 and no message", got)
	}
}
