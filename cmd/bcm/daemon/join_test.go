package daemon

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"bcm/fsm"
)

// Only the refusal of a name suggests another name.
func TestExplainTakenName(t *testing.T) {
	taken := &fsm.Error{
		Code:    fsm.Conflict,
		Message: "node m4 exists already",
		Fields:  []fsm.FieldError{{Field: "name", Message: "is taken"}},
	}

	for _, c := range []struct {
		err  error
		want bool
	}{
		{fmt.Errorf("manager-1: %w", taken), true},
		{fsm.Errorf(fsm.Conflict, "node m4 has another key"), false},
		{errors.New("connection refused"), false},
	} {
		text := explainTakenName(c.err, "m4").Error()

		if got := strings.Contains(text, "--name"); got != c.want {
			t.Errorf("%q suggests --name: got %v, want %v", text, got, c.want)
		}
	}
}
