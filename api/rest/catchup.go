package rest

import (
	"errors"
	"net/http"

	"bcm/fsm"
)

// unknownObjectError is the error of a field or parameter that names an object which the view lacks.
type unknownObjectError struct{ error }

func (e unknownObjectError) Unwrap() error { return e.error }

// Unknown returns the error for a field or parameter that names an object which doesn't exist.
func Unknown(field, noun, ref string) error {
	return unknownObjectError{fsm.UnknownField(field, noun, ref)}
}

// runHandler calls a handler. If it refuses a change because an object is missing, this manager may
// only be behind the leader. The handler is then called again with the newest state.
//
// Asking the leader before every change would make all of them slower.
func (c *Call) runHandler(handle func() error) error {
	refusal := handle()
	if !c.mayBeBehind(refusal) {
		return refusal
	}

	latest, err := c.LatestView(LookupTimeout)
	if err != nil {
		return fsm.Errorf(fsm.Unavailable,
			"the request can't be checked, because this manager can't reach the leader; try again")
	}
	if latest.Index == c.View.Index {
		return refusal
	}

	c.View = latest
	c.setIndexHeader()

	if err := c.checkAccess(); err != nil {
		return err
	}

	return handle()
}

// mayBeBehind reports whether a user's change failed on a missing object before the leader saw it.
// Reads are answered from this manager's state, unless they ask for ?consistent.
func (c *Call) mayBeBehind(err error) bool {
	if err == nil || c.Route.Method == http.MethodGet || c.User == nil || c.sentChange {
		return false
	}

	_, isUnknown := errors.AsType[unknownObjectError](err)

	return isUnknown || fsm.CodeOf(err) == fsm.NotFound
}
