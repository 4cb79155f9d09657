package command

import (
	"fmt"
	"net/http"
	"time"

	"bcm/api/client"
)

// noteAge tells the user if an answer comes from a manager without a leader.
func (g *Grid) noteAge(h http.Header) {
	if !client.IsOld(h) {
		return
	}

	g.isOld.Store(true)
	if g.target.noteOld != nil {
		g.target.noteOld(h)
	}
}

// noteOldState says once on standard error how old such an answer is.
func (a *App) noteOldState(h http.Header) {
	if a.warnings.output == nil || a.warnings.notedOld.Swap(true) {
		return
	}

	age, _ := time.ParseDuration(h.Get("Bcm-Last-Contact")) // unknown if it is invalid
	if age <= 0 {
		const text = "no leader: this is the state from before %s was started\n"
		fmt.Fprintf(a.warnings.output(), text, h.Get("Bcm-Served-By"))
		return
	}

	fmt.Fprintf(a.warnings.output(), "no leader: this is the state of %s\n", a.Time(a.Now().Add(-age)))
}
