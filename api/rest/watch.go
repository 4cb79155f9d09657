package rest

import (
	"context"
	"net/http"
	"slices"
	"sync"

	"bcm/api/hiding"
	"bcm/fsm"
)

// StreamPath is the path of the event stream.
const StreamPath = "/v1/stream"

// watchedRequest is a request that ends as soon as its user would no longer be allowed to make it.
type watchedRequest struct {
	*RevocationWatch

	mu         sync.Mutex
	rows       []any                     // that the response reveals
	conditions []func(v *fsm.View) error // beside the right to the route
}

// needsWatch reports whether the requests of a route can stay open for long. Changes are not
// watched: they are short, and may take away their own right, as a logout does.
func (r Route) needsWatch() bool { return r.Method == http.MethodGet || r.Stream || r.Download }

// startWatch watches an authenticated call, if its route requires that.
func (c *Call) startWatch() {
	if !c.Route.needsWatch() {
		return
	}

	c.watch = new(watchedRequest)
	c.watch.RevocationWatch = watchRevocation(c.Writer, c.Request, c.stillAllowed)
	c.Writer = c.watch.Writer()
	c.Request = c.watch.Request()

	if c.Route.Stream && c.Route.Method == http.MethodPost {
		c.watch.StopAfterUpload() // a snapshot replaces the tokens, too
	}
}

// endWatch stops watching the call. It answers a call that was revoked before its response began.
func (c *Call) endWatch() {
	if c.watch == nil {
		return
	}

	c.Writer = c.gin.Writer
	if reason := c.watch.End(); reason != nil {
		c.refuse(reason)
	}
}

// stillAllowed checks the call against the newest state. It runs concurrently with the handler, and
// so must not use the fields of the call that the handler changes.
func (c *Call) stillAllowed(active bool) error {
	if err := c.checkStillCurrent(); err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(context.Background(), CallTimeout)
	defer cancel()

	v, err := c.Cluster.View(ctx, fsm.Local())
	if err != nil {
		return err
	}

	user, _, err := c.Recheck(v)
	if err != nil {
		return err
	}

	// A long download keeps its session alive. The event stream doesn't: every open console has
	// one.
	if active && c.Route.Path != StreamPath {
		c.markUsed(c.Token)
	}

	return c.watch.check(v, user)
}

func (r *watchedRequest) check(v *fsm.View, user *fsm.User) error {
	r.mu.Lock()
	rows := slices.Clone(r.rows)
	conditions := slices.Clone(r.conditions)
	r.mu.Unlock()

	filter := hiding.For(v, user)
	for _, row := range rows {
		if err := filter.Check(row); err != nil {
			return filter.RedactError(err, "")
		}
	}

	for _, condition := range conditions {
		if err := condition(v); err != nil {
			return err
		}
	}

	return nil
}

// EndWhenHidden ends the call when an access list hides a row from the user.
func (c *Call) EndWhenHidden(row any) {
	if r := c.watch; r != nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.rows = append(r.rows, row)
	}
}

// RequireWhileOpen checks a condition repeatedly, and ends the call when it returns an error.
func (c *Call) RequireWhileOpen(condition func(v *fsm.View) error) {
	if r := c.watch; r != nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.conditions = append(r.conditions, condition)
	}
}

// EndWithoutRight ends the call when the user loses a right that it needs in addition to the
// route's.
func (c *Call) EndWithoutRight(right fsm.Right) {
	c.RequireWhileOpen(func(v *fsm.View) error {
		_, access, err := c.Recheck(v)
		if err != nil {
			return err
		}

		return access.Need(right, "")
	})
}

// checkAccess checks the user's right to the route and to the objects in the path, in the view of
// the call. The right may be gone since the authentication if the body came slowly, or after a
// wait.
func (c *Call) checkAccess() error {
	if c.Token == nil {
		return nil
	}

	user, access, err := c.Recheck(c.View)
	if err != nil {
		return err
	}

	c.User, c.Access = user, access
	if err := c.expandShortRefs(); err != nil {
		return err
	}

	return c.checkPathVisible()
}
