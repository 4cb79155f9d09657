package command

import (
	"fmt"
	"net/http"
	"time"

	"github.com/spf13/cobra"
)

// staleState describes the answer of a manager that has no leader.
type staleState struct {
	manager string
	age     time.Duration // since its last contact with a leader; 0 if it has had none
}

// staleStateOf returns nil if the manager has a leader, or doesn't say.
func staleStateOf(h http.Header) *staleState {
	leader := h.Values("Bcm-Leader")
	if len(leader) == 0 || leader[0] != "" {
		return nil
	}

	age, _ := time.ParseDuration(h.Get("Bcm-Last-Contact")) // unknown if it is invalid
	return &staleState{manager: h.Get("Bcm-Served-By"), age: max(age, 0)}
}

// warnIfStale says on standard error how old the answers were, if they came without a leader.
func (g *Grid) warnIfStale(a *App, cmd *cobra.Command) {
	s := g.stale.Load()
	switch {
	case s == nil:
	case s.age == 0:
		fmt.Fprintf(cmd.ErrOrStderr(), "no leader: this is the state from before %s was started\n", s.manager)
	default:
		fmt.Fprintf(cmd.ErrOrStderr(), "no leader: this is the state of %s\n", a.Time(a.Now().Add(-s.age)))
	}
}
