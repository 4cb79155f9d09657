package identity

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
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
	Held bool // too many users seem to have left, so this one stays

	weak bool // only an absence speaks against the user
}

// Round is the result of asking one provider.
type Round struct {
	Asked   int
	Changes []Change
	Err     error // the first one; it changes nothing for the users that it concerns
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
		held = holdBack(r.Changes, v, p)
	}
	if o.DryRun {
		return r
	}

	for _, change := range r.Changes {
		if !change.Held {
			r.Err = cmp.Or(r.Err, c.apply(ctx, change.To))
		}
	}

	report := &command.ReportProvider{ID: p.ID, Held: held}
	if r.Err != nil {
		report.Error = fsm.Truncate(r.Err.Error(), command.MaxProviderError)
	}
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
// with wrong rights or a wrong base answers like that. It returns their number.
func holdBack(changes []Change, v *fsm.View, p *fsm.Provider) (held int) {
	active := 0
	for u := range v.Users.By("provider", p.ID) {
		if u.Suspended == nil {
			active++
		}
	}

	for _, change := range changes {
		if change.weak {
			held++
		}
	}

	if held < active && (held <= 3 || 5*held <= active) {
		return 0
	}

	for i := range changes {
		changes[i].Held = changes[i].weak
	}

	return held
}

// question asks a provider about one user. A nil person means that it says nothing about the groups.
type question func(u *fsm.User) (p *Person, known bool, refresh []byte, err error)

// ask asks for each user singly, because searches for many have size limits.
func (c *Confirmer) ask(ctx context.Context, v *fsm.View, p *fsm.Provider) (r Round) {
	var about question
	if p.Type() == fsm.DirectoryProvider {
		d, err := OpenDirectory(ctx, v, c.Key, p)
		if err != nil {
			return Round{Err: err}
		}
		defer d.Close()

		about = func(u *fsm.User) (*Person, bool, []byte, error) {
			person, err := d.BySubject(u.Subject)
			return person, err == nil && person.Left == "", nil, err
		}
	} else {
		o, err := Discover(ctx, c.Key, p)
		if err != nil {
			return Round{Err: err}
		}

		about = func(u *fsm.User) (*Person, bool, []byte, error) { return c.refresh(ctx, v, o, u) }
	}

	for _, u := range slices.Collect(v.Users.By("provider", p.ID)) {
		person, known, refresh, err := about(u)
		isDue := known && table.At(c.Now()).Sub(v.LoginOf(u.ID).ConfirmedAt) > fsm.Day
		if isDue || refresh != nil {
			answer := command.ProviderAnswer{Provider: p.ID, ReadAt: v.Index}
			err = cmp.Or(err, c.apply(ctx, &command.ConfirmUser{ProviderAnswer: answer, ID: u.ID, Refresh: refresh}))
		}

		if err != nil {
			r.Err = cmp.Or(r.Err, fmt.Errorf("user %s: %w", u.Name, err))
		}
		if err != nil || person == nil {
			continue
		}

		r.Asked++
		if to := person.Follow(v, p); to.Changes(u) {
			weak := to.Suspend != "" && (person.Absent || person.Left == "")
			r.Changes = append(r.Changes, Change{User: u, To: to, weak: weak})
		}
	}

	return r
}

// refresh uses the refresh token of a user. Only a login ends a suspension, since it brings a new token.
func (c *Confirmer) refresh(ctx context.Context, v *fsm.View, o *OIDC, u *fsm.User) (*Person, bool, []byte, error) {
	sealed := v.LoginOf(u.ID).Refresh
	if len(sealed) == 0 || u.Suspended != nil {
		return nil, false, nil, nil
	}

	token, err := pki.Open(c.Key, "refresh/"+u.ID, sealed)
	if err != nil {
		return nil, false, nil, err
	}

	g, err := o.Refresh(ctx, u.Subject, string(token))

	return g.Person, err == nil && (g.Person == nil || g.Person.Left == ""), g.SealRefresh(c.Key, u.ID), err
}

// SealRefresh returns the refresh token for the state, nil if there is none.
func (g Grant) SealRefresh(key pki.Key, user string) []byte {
	if g.Refresh == "" {
		return nil
	}
	return pki.Seal(key, "refresh/"+user, []byte(g.Refresh))
}
