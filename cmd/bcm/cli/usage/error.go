package usage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/format"
	"bcm/fsm"
)

// Exit codes of bcm.
const (
	ExitOK     = 0
	ExitFailed = 1
	ExitUsage  = 2 // the command line or a value in it is invalid
	ExitUnmet  = 3 // the command worked, but its object is not in the desired state
)

// usageError reports an invalid command line.
type usageError struct{ message string }

func (e *usageError) Error() string { return e.message }

// Errorf returns an error for an invalid command line, with exit code 2.
func Errorf(text string, args ...any) error {
	return &usageError{fmt.Sprintf(text, args...)}
}

// unmetError reports that a command worked, but found its object not in the desired
// state: a failed backup, for example.
type unmetError struct{ message string }

func (e *unmetError) Error() string { return e.message }

// Unmetf returns an error for a command that worked, but found its object not in the desired
// state. Its exit code is 3.
func Unmetf(text string, args ...any) error {
	return &unmetError{fmt.Sprintf(text, args...)}
}

// ExitCode returns the exit code for err: 0 for nil; 3 if the command worked but its object
// is not in the desired state; 2 if the command line or a value in it is invalid, whether
// the command or the API found that; otherwise 1.
func ExitCode(err error) int {
	if err == nil {
		return ExitOK
	}
	if _, ok := errors.AsType[*unmetError](err); ok {
		return ExitUnmet
	}

	_, ok := errors.AsType[*usageError](err)
	if ok || fsm.CodeOf(err) == fsm.Invalid {
		return ExitUsage
	}

	return ExitFailed
}

// PrintError prints err with hints on what to do. Call it once, at the end of main: the
// commands return their errors without printing them.
func PrintError(w io.Writer, err error) {
	if errors.Is(err, context.Canceled) {
		fmt.Fprintln(w, "bcm: interrupted")
		return
	}

	text := format.Clean(err.Error())
	if !strings.HasPrefix(text, "bcm ") { // some errors already begin with the command
		text = "bcm: " + text
	}

	fmt.Fprintln(w, text)
	r, ok := errors.AsType[*client.Refusal](err)
	if ok && r.Status >= 500 && r.RequestID != "" {
		fmt.Fprintf(w, "  (request %s; see the log of the manager)\n", format.Clean(r.RequestID))
	}

	refused, ok := errors.AsType[*fsm.Error](err)
	if !ok {
		return
	}

	for _, f := range refused.Fields {
		line := format.Clean(f.Field + ": " + f.Message)
		if line != format.Clean(refused.Message) && format.Clean(f.Message) != format.Clean(refused.Message) {
			fmt.Fprintf(w, "  %s\n", line)
		}
	}

	if hint := hints[refused.Code]; hint != "" {
		fmt.Fprintln(w, hint)
	}
}

// hints tell what to do about errors of the API, which doesn't know the command line.
var hints = map[fsm.Code]string{
	fsm.Unauthorized:   "Log in with: bcm login",
	fsm.OutcomeUnknown: "The change may have been made. Check before you try again.",
}
