package agent

import (
	"io"
	"strings"
	"testing"

	"bcm/internal/admission"
)

func TestEachNewCauseOfAnOutageIsLogged(t *testing.T) {
	var o outage
	for i, step := range []struct {
		err  error
		want string
	}{
		{io.EOF, "no manager answers"},
		{&admission.BusyError{}, "busy"},
		{&admission.BusyError{}, ""},
		{io.EOF, "no manager answers"},
		{io.EOF, "removed"},
		{io.EOF, ""},
	} {
		got := o.add(step.err)
		if !strings.Contains(got, step.want) || step.want == "" && got != "" {
			t.Errorf("failure %d: got %q, want %q", i+1, got, step.want)
		}
	}
}
