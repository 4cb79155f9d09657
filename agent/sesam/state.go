package sesam

import (
	"cmp"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
)

// unknownState stands for all states that [stateOf] doesn't list. It never counts as success.
const unknownState fsm.Status = "unknown"

// stateOf converts the state of a task or result to the cluster's terms; "" means that nothing
// has run. Servers use letters and words in the same field.
//
// The letter d is left unknown on purpose: it is described both as "external backup" and as
// "media incomplete".
func stateOf(state string) fsm.Status {
	switch state {
	case "0", "o", "O", "SUCCESSFUL":
		return fsm.Succeeded
	case "1", "i", "I", "W", "INFO", "WARNING":
		return fsm.Warning
	case "2", "X", "x", "E", "e", "ERROR":
		return fsm.Failed
	case "3", "C", "c", "CANCELLED":
		return fsm.Cancelled
	case "a", "A", "ACTIVE", "INITIALISATION":
		return fsm.Running
	case "q", "IN_QUEUE", "WAITING", "TIMING":
		return fsm.Queued
	case "DELETED", "PARTIALLY_DELETED":
		return fsm.Deleted
	case "", "NONE", "UNUSED", "SUPPRESSED":
		return ""
	default:
		return unknownState
	}
}

// reportedState returns the state of a result as the server spells it.
func reportedState(result rest.Object) string {
	return cmp.Or(result.Name("state"), result.Name("resultsSts"))
}

// statusOf returns the status of a result. Unlike a task, a result always has one.
func statusOf(result rest.Object) fsm.Status {
	return cmp.Or(stateOf(reportedState(result)), unknownState)
}
