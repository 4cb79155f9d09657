package setup

import (
	"fmt"
	"os"
	"time"

	"bcm/cmd/bcm/cli/format"
	"bcm/internal/backoff"
)

// verb is a kind of step, as a dry run and a real one name it.
type verb struct{ planned, done string }

var (
	installed = verb{"install", "installed"}
	started   = verb{"start", "started"}
	enrolled  = verb{"enrol", "enrolled"}
	saved     = verb{"save", "saved"}
	recovered = verb{"recover", "recovered"}
	disabled  = verb{"disable", "disabled"}
)

// report prints a step that is done, or that a dry run would do.
func (s *setup) report(v verb, text string, args ...any) {
	s.changes++

	word := fmt.Sprintf("%-10s", v.done)
	if s.dryRun {
		word = fmt.Sprintf("would %-8s", v.planned)
	}

	s.say("%s %s", word, fmt.Sprintf(text, args...))
}

// say prints a line of the result.
func (s *setup) say(text string, args ...any) {
	fmt.Fprintln(s.cmd.OutOrStdout(), format.Name(fmt.Sprintf(text, args...)))
}

// note prints a warning, or what the command waits for.
func (s *setup) note(text string, args ...any) {
	fmt.Fprintln(s.cmd.ErrOrStderr(), format.Name(fmt.Sprintf(text, args...)))
}

// bcm returns how the user calls bcm with root's login.
func bcm() string {
	if os.Getenv("SUDO_USER") != "" {
		return "sudo bcm"
	}

	return "bcm"
}

// silentWait is how long the command may wait without saying for what.
const silentWait = 5 * time.Second

// await calls isDone until it reports true or fails. what completes "waiting until"; a limit of 0 means none.
func (s *setup) await(limit time.Duration, what string, isDone func() (bool, error)) error {
	hasSaid := false

	for began := time.Now(); ; {
		done, err := isDone()
		waited := time.Since(began)

		switch {
		case done || err != nil:
			return err
		case limit > 0 && waited > limit:
			return fmt.Errorf("waited %s in vain until %s; see %s status, and then run this command again",
				format.Elapsed(limit), what, bcm())
		case !hasSaid && waited > silentWait:
			s.note("waiting until %s", what)
			hasSaid = true
		}

		if err := backoff.Sleep(s.cmd.Context(), time.Second/4); err != nil {
			return err
		}
	}
}
