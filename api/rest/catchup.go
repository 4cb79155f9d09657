package rest

import (
	"errors"
	"net/http"
	"strconv"

	"bcm/fsm"
	"bcm/fsm/table"
)

// unknownObjectError is the error of a field or parameter that names an object which the view lacks.
type unknownObjectError struct{ error }

func (e unknownObjectError) Unwrap() error { return e.error }

// Unknown returns the error for a field or parameter that names an object which doesn't exist.
func Unknown(field, noun, ref string) error {
	return unknownObjectError{fsm.UnknownField(field, noun, ref)}
}

// runHandler calls a handler, also several times if it has worked on an outdated state.
func (c *Call) runHandler(handle func() error) error {
	err := c.runOnNewest(handle)
	for c.merges && fsm.CodeOf(err) == fsm.Precondition && c.attempt < maxMerges {
		c.attempt++
		if err := c.loadNewest(); err != nil {
			return err
		}

		err = handle()
	}

	c.noteManagersBehind()
	return err
}

// maxMerges limits how often a change is merged anew because others have changed its object meanwhile.
const maxMerges = 10

// MergesWith is for a handler that merges a change into the object, and writes all of it. It returns the index that
// the object must still have. After another change, the handler runs again, unless the client has sent a condition.
func (c *Call) MergesWith(read *table.Meta) uint64 {
	if index, _ := c.IfMatch(); index != 0 { // the handler refuses an invalid one
		return index
	}

	c.merges = true
	return read.Index
}

// attemptID returns the request id for the present attempt. The cluster remembers the refusals of the earlier ones,
// so a repeated request goes through the same attempts.
func (c *Call) attemptID() string {
	if c.attempt == 0 {
		return c.requestID()
	}

	return fsm.DeriveID(c.requestID(), strconv.Itoa(c.attempt))
}

// loadNewest replaces the view of the call by the leader's.
func (c *Call) loadNewest() error {
	latest, err := c.LatestView(LookupTimeout)
	if err != nil {
		return fsm.Errorf(fsm.Unavailable,
			"the request can't be checked, because this manager can't reach the leader; try again")
	}

	c.View = latest
	c.setIndexHeader()

	return c.checkAccess()
}

// runOnNewest calls a handler. If it refuses a change because an object is missing, this manager may
// only be behind the leader. The handler is then called again with the newest state.
//
// Asking the leader before every change would make all of them slower.
func (c *Call) runOnNewest(handle func() error) error {
	refusal := handle()
	if !c.mayBeBehind(refusal) {
		return refusal
	}

	read := c.View.Index
	if err := c.loadNewest(); err != nil {
		return err
	}
	if c.View.Index == read {
		return refusal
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
