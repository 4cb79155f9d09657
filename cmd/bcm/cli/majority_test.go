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
	if got.Code != 1 || requests != 1 || !strings.Contains(got.Err, "bcm: 2 of 3 managers cannot be reached\n") ||
		!strings.Contains(got.Err, "  manager-2: not reached\n") {
		t.Errorf("a change, after %d requests: %+v", requests, got)
	}

	got = w.Run("node", "list")
	if got.Code != 0 || !strings.Contains(got.Out, "manager-1") {
		t.Errorf("reading: %+v", got)
	}

	file := filepath.Join(t.TempDir(), "s")
	got = w.Run("operator", "snapshot", "save", file)
	if got.Code != 0 || !strings.Contains(got.Err, "may lack the newest changes") {
		t.Errorf("saving: %+v", got)
	}

	got = w.Run("operator", "snapshot", "inspect", file)
	if got.Code != 0 || !strings.Contains(got.Out, "grid") {
		t.Errorf("what was saved: %+v", got)
	}

	s.alone = nil
	got = w.Run("operator", "snapshot", "save", file+"2")
	if got.Code != 0 || got.Err != "" {
		t.Errorf("saving with a leader: %+v", got)
	}
}
