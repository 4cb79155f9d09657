package source

import (
	"errors"
	"io"
	"os"
	"testing"
	"time"
)

func TestReader(t *testing.T) {
	for _, c := range []struct {
		name          string
		before, after string // written before and after the command has exited
		open, active  bool
	}{
		{"nothing is left", "dump", "", false, false},
		{"a filter ends later", "du", "mp", false, false},
		{"a silent process", "dump", "", true, false},
		{"a process that writes", "du", "mp", true, true},
		{"no output yet", "", "", true, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			pipe, in, err := os.Pipe()
			if err != nil {
				t.Fatal(err)
			}
			defer in.Close()

			r := newStdoutReader(t.Context(), pipe, func() bool { return true })
			r.interval = time.Millisecond
			defer r.Close()

			_, before := in.WriteString(c.before)
			_, noticed := r.Read(nil)
			_, after := in.WriteString(c.after)

			if !c.open {
				err = in.Close()
			}
			if err := errors.Join(before, noticed, after, err); err != nil {
				t.Fatal(err)
			}

			got, err := io.ReadAll(r)
			if err != nil || string(got) != c.before+c.after {
				t.Errorf("got %q (%v), want %q", got, err, c.before+c.after)
			}
			left := r.Leftover()
			if (left != nil) != c.open || left != nil && left.Active != c.active {
				t.Errorf("got the leftover %+v, want one: %t, active: %t", left, c.open, c.active)
			}
		})
	}
}
