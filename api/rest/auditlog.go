package rest

import (
	"cmp"
	"context"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
	"bcm/fsm/table"
	"bcm/internal/backoff"
)

// auditOverlap is how far a new leader goes back in the audit trail. The one before may have ended before it logged
// its last rows, and a repeated line is better than a lost one.
const auditOverlap = time.Minute

// LogAuditTrail writes a line for each new row about a person while this manager leads, until ctx ends.
func (a *API) LogAuditTrail(ctx context.Context) {
	log := a.Log.Named("audit")
	logged, since := uint64(0), table.At(a.Now().Add(-auditOverlap))

	for isLast := false; !isLast; {
		isLast = backoff.Sleep(ctx, time.Second) != nil

		v, err := a.Cluster.View(context.WithoutCancel(ctx), fsm.Local())
		switch leadership := a.Cluster.Leadership(); {
		case err != nil:
		case leadership.Leader == "" && !isLast:
		case leadership.IsLeader:
			for e := range v.Events.Since(logged) {
				if e.CreatedAt >= since && e.IsAboutPerson() {
					logEvent(log, v, e)
				}
			}

			logged = v.Index
		default:
			since = v.At.Add(-auditOverlap)
		}
	}
}

func logEvent(log hclog.Logger, v *fsm.View, e *fsm.Event) {
	log.Info("event", "id", e.ID, "at", e.CreatedAt.Time().UTC().Format(time.RFC3339Nano),
		"by", Actor(v, e.By), "token", e.Caller.Token, "token_creator", e.Caller.Creator, "address", e.Caller.Address,
		"action", e.Action, "result", cmp.Or(string(e.Outcome()), "ok"),
		"kind", e.Object.Noun, "object", e.Object.ID, "name", hclog.Quote(e.Object.Name),
		"detail", hclog.Quote(e.Detail), "request_id", e.Request)
}
