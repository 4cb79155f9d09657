package cluster

import (
	"context"
	"time"
)

// Task is a long-running task of the leader that has side effects, such as calls to other hosts.
// Decisions that need only the state belong into a [Plan] instead.
//
// Each member starts its tasks when a term begins in which it leads, and cancels term when it no
// longer leads. The task must then return soon, since the member can't lead again before that. The
// next leader starts its own tasks, so a task keeps in the state what its successor has to know.
// For a moment, two leaders may run the same task.
//
// If a task returns an error before the term ends, the error is logged and the task starts again
// after a pause. The pause doubles with each failure, and is short again after the task has run for
// a while. A task that returns nil has nothing left to do in this term.
type Task func(term context.Context) error

// runTask runs a task until it is done or the term ends.
func (n *Node) runTask(term context.Context, name string, task Task) {
	log := n.log.Named("task." + name)
	backoff := firstBackoff
	for term.Err() == nil {
		began := time.Now()
		err := task(term)
		if err == nil || term.Err() != nil {
			return
		}
		if time.Since(began) > maxBackoff {
			backoff = firstBackoff
		}

		log.Warn("a task of the leader failed; starting it again later", "error", err, "after", backoff)
		waitUntil(term, nil, time.Now().Add(backoff))
		backoff = min(2*backoff, maxBackoff)
	}
}
