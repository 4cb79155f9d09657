package panics

import (
	"fmt"
	"runtime/debug"
)

// Error is a recovered panic.
type Error struct {
	Value any
	Stack string // of the goroutine that panicked
}

func (e *Error) Error() string { return fmt.Sprintf("internal error: %v", e.Value) }

// Recover ends a panic and passes it to fail as an [*Error]. It must be deferred directly.
func Recover(fail func(error)) {
	if p := recover(); p != nil {
		fail(&Error{Value: p, Stack: string(debug.Stack())})
	}
}

// Catch returns the result of work, or an [*Error] if it panics.
func Catch[T any](work func() (T, error)) (value T, err error) {
	defer Recover(func(caught error) { err = caught })

	return work()
}
