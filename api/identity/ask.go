package identity

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/pki"

	"golang.org/x/sync/errgroup"
)

const (
	parallelQuestions = 8
	askingTime        = 90 * time.Second // then a round asks about no further user
)

// ErrNoRefresh says that a user of OpenID Connect can't be confirmed.
var ErrNoRefresh = errors.New("their login has brought no refresh token; " +
	"allow offline_access for bcm at the provider, and let them log in again")

// question asks a provider about one user.
type question func(*fsm.User) (Grant, error)

// ask asks for each user singly, because searches for many have size limits. A disabled user has no tokens.
func (c *Confirmer) ask(ctx context.Context, v *fsm.View, p *fsm.Provider) (r Round) {
	about, done, err := c.open(ctx, v, p)
	if err != nil {
		return Round{Err: err}
	}
	defer done()

	users := slices.DeleteFunc(slices.Collect(v.Users.By("provider", p.ID)), func(u *fsm.User) bool {
		return !u.Enabled || u.Suspended != nil && p.Type() == fsm.OIDCProvider // only a login brings a new token
	})
	slices.SortFunc(users, func(a, b *fsm.User) int { return cmp.Compare(a.Name, b.Name) })

	grants, errs := make([]Grant, len(users)), make([]error, len(users))
	began := time.Now()

	var asking errgroup.Group
	asking.SetLimit(parallelQuestions)
	for _, i := range rand.Perm(len(users)) { // a slow provider must not always leave out the same users
		asking.Go(func() error {
			if errs[i] = errors.New("the provider is too slow for so many users"); time.Since(began) < askingTime {
				grants[i], errs[i] = about(users[i])
				errs[i] = cmp.Or(errs[i], c.record(ctx, v, users[i], grants[i], errs[i]))
			}

			return nil
		})
	}
	_ = asking.Wait()

	for i, u := range users {
		switch {
		case errs[i] == nil:
			r.add(v, p, u, grants[i].Person)
		case !errors.Is(errs[i], ErrNoRefresh):
			r.Err, r.Unconfirmed = cmp.Or(r.Err, errs[i]), append(r.Unconfirmed, u.Name)
		case HasTokens(v, u, c.Now()):
			r.Unconfirmed = append(r.Unconfirmed, u.Name)
		}
	}

	return r
}

// HasTokens reports whether a user has a session or a token that would outlast their leaving.
func HasTokens(v *fsm.View, u *fsm.User, now time.Time) bool {
	return slices.ContainsFunc(slices.Collect(v.Tokens.By("user", u.ID)), func(t *fsm.Token) bool {
		_, _, err := command.Authenticate(v, t.Hash, table.At(now))
		return err == nil
	})
}

func (c *Confirmer) open(ctx context.Context, v *fsm.View, p *fsm.Provider) (q question, done func(), err error) {
	if p.Type() == fsm.OIDCProvider {
		o, err := Discover(ctx, c.Key, p)
		return func(u *fsm.User) (Grant, error) { return c.refresh(ctx, v, o, u) }, func() {}, err
	}

	d, err := OpenDirectory(ctx, v, c.Key, p)
	if err != nil {
		return nil, nil, err
	}

	var searching sync.Mutex // some servers allow one paged search on a connection
	return func(u *fsm.User) (Grant, error) {
		searching.Lock()
		defer searching.Unlock()

		person, err := d.BySubject(u.Subject)
		return Grant{Person: person}, err
	}, d.Close, nil
}

// refresh uses the refresh token of a user.
func (c *Confirmer) refresh(ctx context.Context, v *fsm.View, o *OIDC, u *fsm.User) (Grant, error) {
	login := v.LoginOf(u.ID)
	switch {
	case len(login.Refresh) == 0:
		return Grant{}, ErrNoRefresh
	case login.RefreshFailure == fsm.RefreshRefused:
		return Grant{Person: &Person{Subject: u.Subject, Left: loginEnded}}, nil
	}

	token, err := pki.Open(c.Key, "refresh/"+u.ID, login.Refresh)
	if err != nil {
		return Grant{}, err
	}

	return o.Refresh(ctx, u.Subject, string(token), login.GroupsInInfo)
}

// mayBeUsedUp reports whether the provider may have replaced a user's refresh token by one that the state lacks.
func mayBeUsedUp(v *fsm.View, u *fsm.User) bool {
	login := v.LoginOf(u.ID)
	return login.RefreshFailure == fsm.RefreshUnanswered || len(login.Refresh) > 0 && login.Index < v.ReplacedAtIndex()
}

// record stores the part of an answer that the next round needs, also in a dry run.
func (c *Confirmer) record(ctx context.Context, v *fsm.View, u *fsm.User, g Grant, failure error) error {
	known := failure == nil && g.Person.Left == ""
	isDue := mayBeUsedUp(v, u) || table.At(c.Now()).Sub(v.LoginOf(u.ID).ConfirmedAt) > fsm.Day
	hasFailed := g.Failure != "" && !mayBeUsedUp(v, u)
	if g.Refresh == "" && !hasFailed && (!known || !isDue) {
		return nil
	}

	if failure != nil {
		g.Failure = cmp.Or(g.Failure, fsm.RefreshIncomplete)
	}

	return c.apply(ctx, &command.ConfirmUser{
		ProviderAnswer: command.ProviderAnswer{Provider: u.Provider, ReadAt: v.Index},
		ID:             u.ID,
		Refresh:        g.SealRefresh(c.Key, u.ID),
		Failure:        g.Failure,
	})
}

// add counts an answer.
func (r *Round) add(v *fsm.View, p *fsm.Provider, u *fsm.User, person *Person) {
	if r.Asked++; u.Suspended == nil {
		r.active++
	}

	change := Change{User: u, To: person.Follow(v, p)}
	switch isRefusal := p.Type() == fsm.OIDCProvider && person.Left != ""; {
	case !change.To.Changes(u):
		return
	case isRefusal && mayBeUsedUp(v, u):
		change.evidence = noEvidence
		change.To.Suspend = "the provider refuses their refresh token, which may only be outdated"
	case isRefusal && person.Absent:
		change.evidence = vagueRefusal
	case person.Absent, person.Left == "" && change.To.Suspend != "" && !isRemapped(v, u, person):
		change.evidence = absence
	}

	r.Changes = append(r.Changes, change)
}

// isRemapped reports whether changes by administrators explain why a user gets no group any more.
func isRemapped(v *fsm.View, u *fsm.User, person *Person) bool {
	return !slices.ContainsFunc(u.Groups, func(id string) bool {
		g, ok := v.Groups.Get(id)
		return ok && (len(person.Groups) == 0 || g.Index < v.LoginOf(u.ID).Index)
	})
}

// SealRefresh returns the refresh token for the state, nil if there is none.
func (g Grant) SealRefresh(key pki.Key, user string) []byte {
	if g.Refresh == "" {
		return nil
	}
	return pki.Seal(key, "refresh/"+user, []byte(g.Refresh))
}
