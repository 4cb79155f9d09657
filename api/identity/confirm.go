package identity

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/internal/backoff"
	"bcm/pki"
)

// ConfirmEvery is the pause between two rounds. With their duration, a leaver is out within five minutes.
const ConfirmEvery = 3 * time.Minute

// Author is the author of the changes that providers cause.
const Author = "system:provider"

// Cluster reads and changes the state.
type Cluster interface {
	View(ctx context.Context, f fsm.Freshness) (*fsm.View, error)
	Apply(ctx context.Context, by string, cmd fsm.Command) (fsm.Result, error)
}

// Confirmer asks providers whether their users still exist. Only the leader may use it, because a refresh
// token works once.
type Confirmer struct {
	Cluster Cluster
	Key     pki.Key
	Now     func() time.Time
	Log     hclog.Logger

	busy sync.Map // a *sync.Mutex for each provider
}

// Options change a round.
type Options struct {
	DryRun bool // change no user
	Force  bool // suspend however many users seem to have left
}

// Change is a user who differs from what their provider says.
type Change struct {
	User *fsm.User
	To   *command.FollowProvider
	Held bool // the evidence is too weak, so the user stays

	evidence evidence
}

// evidence says what speaks for a change.
type evidence int

const (
	statement    evidence = iota // of the provider, or of an administrator
	vagueRefusal                 // of a refresh token, with a code that may also mean a fault
	absence                      // of the user, or of all their groups
	noEvidence                   // the refused token may have been used up
)

// Round is the result of asking one provider.
type Round struct {
	Asked   int
	Changes []Change
	Err     error // the first one; it changes nothing for the users that it concerns

	Unconfirmed []string // names of the users without an answer

	active int // users with an answer who are not suspended
}

// Problem names the users who are not confirmed, with the first reason. It is empty if all is well.
func (r *Round) Problem() string {
	switch {
	case len(r.Unconfirmed) > 0:
		return fmt.Sprintf("no answer about %s: %v",
			fsm.Truncate(strings.Join(r.Unconfirmed, ", "), 400), cmp.Or(r.Err, ErrNoRefresh))
	case r.Err != nil:
		return r.Err.Error()
	}

	return ""
}

// Run confirms all users regularly until the term of the leader ends.
func (c *Confirmer) Run(term context.Context) error {
	var rounds sync.WaitGroup
	defer rounds.Wait()

	for {
		v, err := c.Cluster.View(term, fsm.Local())
		if err != nil {
			return err
		}

		for p := range v.Providers.All() {
			rounds.Go(func() { // a provider that hangs must not delay the others
				lock := c.lockOf(p.ID)
				if !lock.TryLock() {
					return
				}
				defer lock.Unlock()

				r := c.round(term, p.ID, Options{})
				if r.Err != nil && term.Err() == nil {
					c.Log.Warn("users are not confirmed", "provider", p.Name, "error", r.Err)
				}
			})
		}

		if backoff.Sleep(term, ConfirmEvery) != nil {
			return nil //nolint:nilerr // the term has ended, which is no failure
		}
	}
}

func (c *Confirmer) lockOf(provider string) *sync.Mutex {
	lock, _ := c.busy.LoadOrStore(provider, new(sync.Mutex))
	return lock.(*sync.Mutex)
}

// Confirm makes one round for a provider now.
func (c *Confirmer) Confirm(ctx context.Context, provider string, o Options) Round {
	lock := c.lockOf(provider)
	lock.Lock()
	defer lock.Unlock()

	return c.round(context.WithoutCancel(ctx), provider, o) // a new refresh token must be stored
}

func (c *Confirmer) round(ctx context.Context, provider string, o Options) (r Round) {
	v, err := c.Cluster.View(ctx, fsm.Linearizable())
	if err != nil {
		return Round{Err: err}
	}

	p, ok := v.Providers.Get(provider)
	if !ok || !p.Enabled {
		return r
	}

	r = c.ask(ctx, v, p)
	if ctx.Err() != nil { // the term has ended, which says nothing about the provider
		return Round{Err: ctx.Err()}
	}

	held := 0
	if !o.Force {
		held = r.holdBack()
	}
	if o.DryRun {
		return r
	}

	for _, change := range r.Changes {
		if !change.Held {
			r.Err = cmp.Or(r.Err, c.apply(ctx, change.To))
		}
	}

	report := &command.ReportProvider{ID: p.ID, Held: held, Error: fsm.Truncate(r.Problem(), command.MaxProviderError)}
	if report.Error != p.Error || report.Held != p.Held {
		r.Err = cmp.Or(r.Err, c.apply(ctx, report))
	}

	return r
}

func (c *Confirmer) apply(ctx context.Context, cmd fsm.Command) error {
	_, err := c.Cluster.Apply(ctx, Author, cmd)
	return err
}

// holdBack marks the users who have only vanished, if they are all, or more than three and a fifth. A provider
// with wrong rights or a wrong base answers like that. It returns the number of all held users.
func (r *Round) holdBack() (held int) {
	weak := 0
	for _, change := range r.Changes {
		if change.evidence == absence || change.evidence == vagueRefusal {
			weak++
		}
	}

	tooMany := weak >= r.active || weak > 3 && 5*weak > r.active
	for i, change := range r.Changes {
		e := change.evidence
		if e == noEvidence || tooMany && (e == absence || e == vagueRefusal && weak > 1) {
			r.Changes[i].Held = true
			held++
		}
	}

	return held
}
