package loss

import (
	"fmt"
	"strings"
	"sync"

	"bcm/fsm"
)

// Loss is what a change takes away. The zero value means nothing.
type Loss struct {
	reasons []string

	Backups  []string        // ids of those that go, or lose their protection
	Tasks    []string        // ids of those whose retention may delete further backups
	Mentions []fsm.ObjectRef // what the reasons name, apart from the object of the change
}

// Reason describes the loss in a clause that begins with "it", or is "".
func (l *Loss) Reason() string { return strings.Join(l.reasons, ", and ") }

// Guards returns the objects whose access lists apply to what is lost.
func (l *Loss) Guards(t *fsm.Tables) (all []fsm.ObjectRef) {
	for _, id := range l.Tasks {
		all = append(all, t.GuardsOfObject(fsm.ObjectRef{Noun: t.Tasks.Name(), ID: id})...)
	}

	return all
}

// judge finds the loss of one transaction.
type judge struct {
	Loss
	tx     *fsm.Tx
	before func() *fsm.Tables
}

// Of returns what a transaction has taken away since [fsm.Tx.Watch].
func Of(tx *fsm.Tx) Loss {
	j := &judge{tx: tx, before: sync.OnceValue(tx.Before)}
	j.reasons = tx.OutsideLosses()

	j.judgeTasks()
	j.judgeBackups()
	j.judgeClients()
	j.judgeStorages()
	j.judgeRepositories()
	j.judgeSettings()

	return j.Loss
}

func (j *judge) add(format string, args ...any) {
	j.reasons = append(j.reasons, fmt.Sprintf(format, args...))
}
