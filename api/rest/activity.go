package rest

import (
	"context"
	"fmt"
	"sync"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/internal/backoff"
)

// sessionActivity remembers when sessions were last used at this manager. The state is updated only
// every few minutes, and not without a leader; a session in use must not end because of that.
type sessionActivity struct {
	mu   sync.Mutex
	used map[string]sessionUse // by session id

	unrecorded sync.Map // the ids of API tokens whose use the state should get
}

type sessionUse struct {
	at       table.Time // last use
	recorded table.Time // last use that the state has
}

func newSessionActivity() *sessionActivity {
	return &sessionActivity{used: make(map[string]sessionUse)}
}

// lastUse returns when the session was last used, as far as this manager knows.
func (p *sessionActivity) lastUse(t *fsm.Token) table.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	return max(t.LastUse(), p.used[t.ID].at)
}

// noteUse notes that a session is used now. It returns true if the state should be updated.
func (p *sessionActivity) noteUse(t *fsm.Token, now table.Time) (record bool) {
	p.mu.Lock()
	defer p.mu.Unlock()

	u, known := p.used[t.ID]
	record = now.Sub(max(t.LastUse(), u.recorded)) >= fsm.SessionTouchInterval
	u.at = now
	if record {
		u.recorded = now
	}

	p.used[t.ID] = u
	if !known && len(p.used)%256 == 0 {
		for id, u := range p.used {
			if now.Sub(u.at) >= fsm.SessionIdle {
				delete(p.used, id)
			}
		}
	}

	return record
}

// markUsed notes that a session or an API token is in use. It updates the state in the background.
func (a *API) markUsed(t *fsm.Token) {
	if t.Kind == fsm.APIToken && t.IsUseDue(table.At(a.Now())) {
		a.activity.unrecorded.Store(t.ID, nil)
	}
	if t.Kind != fsm.Session || !a.activity.noteUse(t, table.At(a.Now())) {
		return
	}

	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), CallTimeout)
		defer cancel()
		if _, err := a.Cluster.Apply(ctx, "system:session", &command.TouchSession{ID: t.ID}); err != nil {
			a.Logger.Debug("session activity not recorded", "error", err)
		}
	}()
}

// RecordTokenUse gives the state the last use of API tokens, until ctx ends. It tries again while there is no leader.
func (a *API) RecordTokenUse(ctx context.Context) {
	for backoff.Sleep(ctx, time.Second) == nil {
		for id := range a.activity.unrecorded.Range {
			if a.recordUse(ctx, fmt.Sprint(id)) {
				a.activity.unrecorded.Delete(id)
			}
		}
	}
}

func (a *API) recordUse(ctx context.Context, token string) (done bool) {
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()

	_, err := a.Cluster.Apply(ctx, "system:session", &command.TouchSession{ID: token})
	return err == nil || fsm.CodeOf(err) == fsm.NotFound
}
