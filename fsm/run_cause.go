package fsm

import (
	"errors"
)

// Cause says why an attempt has failed or was interrupted. Decisions use it instead of the text of the
// error. It is a number, because every backup has one.
type Cause uint8

// The causes. Their numbers are stored. 0 means that the author has given none.
const (
	CauseOther        Cause = 1 // nothing depends on it
	CauseDamage       Cause = 2 // stored data is missing or damaged
	CauseNoRepository Cause = 3 // the storage has nothing of the repository
	CauseQuota        Cause = 4 // the data does not fit into the quota of the repository
	CauseStall        Cause = 5 // the run made no progress, so another node should get it
	CauseShutdown     Cause = 6 // the agent was stopped
	CauseCheckNotRun  Cause = 7 // the node could not run the check of a drill
	CauseOtherFiles   Cause = 8 // the node doesn't see the shares of the task, so another node should get it
	CauseDiskFull     Cause = 9 // the storage has no room
)

// ErrDamaged says that data of a repository is missing or damaged.
var ErrDamaged = WithCause(CauseDamage, errors.New("repository damaged"))

// causeError is an error with a cause.
type causeError struct {
	error
	cause Cause
}

func (e *causeError) Unwrap() error { return e.error }

// WithCause returns an error with the same text, for which [CauseOf] returns the cause.
func WithCause(cause Cause, err error) error { return &causeError{err, cause} }

// CauseOf returns the outermost cause that an error has, or [CauseOther].
func CauseOf(err error) Cause {
	if e, ok := errors.AsType[*causeError](err); ok {
		return e.cause
	}
	return CauseOther
}

// IsDamage reports whether stored data is missing or damaged.
func (c Cause) IsDamage() bool { return c == CauseDamage || c == CauseNoRepository }

// Failure is the reason why an attempt has failed or was interrupted.
type Failure struct {
	Text  string // for people
	Cause Cause  // 0 if the author has given none
}

// Why returns the cause, also if the author has given only a text.
func (f Failure) Why() Cause {
	if f.Cause != 0 {
		return f.Cause
	}
	return ParseCause(f.Text)
}

// Why returns the cause of the run's error.
func (r *Run) Why() Cause { return Failure{r.Error, r.Cause}.Why() }

// FoundDamage reports whether the run has failed because stored data is missing or damaged.
func (r *Run) FoundDamage() bool { return r.Status == Failed && r.Why().IsDamage() }

// SetError replaces the error of the run, and forgets the cause of the earlier one.
func (r *Run) SetError(text string) { r.Error, r.Cause = Truncate(text, MaxMessage), 0 }
