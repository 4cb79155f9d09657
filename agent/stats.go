package agent

import (
	"time"

	"bcm/fsm"
)

// Stats holds figures for monitoring.
type Stats struct {
	Running         map[fsm.OrderKind]int // running attempts; 0 for other kinds that the node's roles support
	Unreported      int                   // results and starts that no manager has answered
	JournalAttempts int                   // attempts in the journal
	JournalBytes    int64                 // size of the journal in bytes
	LastAnswerAt    time.Time             // when an answer was last accepted; zero if never
	StartedAt       time.Time             // when the agent was created
}

// Stats returns the agent's current figures.
func (a *Agent) Stats() Stats {
	a.mu.Lock()
	defer a.mu.Unlock()

	s := Stats{
		Running:      make(map[fsm.OrderKind]int),
		Unreported:   a.outbox.count(),
		JournalBytes: a.journal.size,
		LastAnswerAt: a.newestOrdersAt,
		StartedAt:    a.startedAt,
	}

	for role := range a.roles {
		for _, kind := range fsm.OrderKinds(role) {
			s.Running[kind] = 0
		}
	}

	for _, j := range a.jobs {
		s.Running[j.order.Kind]++
	}

	for _, attempts := range a.journal.runs {
		s.JournalAttempts += len(attempts)
	}

	return s
}
