package api

import (
	"context"
	"net/http"
	"slices"
	"sync"

	"bcm/api/hiding"
	"bcm/api/revocation"
	"bcm/fsm"
	"bcm/fsm/access"
)

// openRequest is a request that ends as soon as its user would no longer be allowed to make it.
type openRequest struct {
	*revocation.Watch

	mu         sync.Mutex
	rows       []any                     // that the response reveals
	conditions []func(v *fsm.View) error // beside the right to the route
}

// watched reports whether the requests of a route can stay open for long. Changes are not watched:
// they are short, and may take away their own right, as a logout does.
func (r route) watched() bool { return r.Method == http.MethodGet || r.Stream || r.download }

// startWatch watches an authenticated call, if its route requires that.
func (c *call) startWatch() {
	if !c.route.watched() {
		return
	}

	c.opened = new(openRequest)
	c.opened.Watch = revocation.Start(c.gin, c.stillAllowed)
	if c.route.Stream && c.route.Method == http.MethodPost {
		c.opened.StopAfterUpload() // a snapshot replaces the tokens, too
	}
}

// endWatch stops watching the call. It answers a call that was revoked before its response began.
func (c *call) endWatch() {
	if c.opened == nil {
		return
	}

	if reason := c.opened.End(); reason != nil {
		c.refuse(c.gin, reason)
	}
}

// stillAllowed checks the call against the newest state. It runs beside the handler, and so must not
// use the fields of the call that the handler changes.
func (c *call) stillAllowed(active bool) error {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()

	v, err := c.Cluster.View(ctx, fsm.Local())
	if err != nil {
		return err
	}
	user, _, err := c.recheck(v)
	if err != nil {
		return err
	}

	// A long download keeps its session alive. The event stream doesn't: every open console has one.
	if active && c.route.Path != streamPath {
		c.markUsed(c.token)
	}

	return c.opened.check(v, user)
}

func (r *openRequest) check(v *fsm.View, user *access.User) error {
	r.mu.Lock()
	rows, conditions := slices.Clone(r.rows), slices.Clone(r.conditions)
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

// whileSeen ends the call when an access list hides a row from the user.
func (c *call) whileSeen(row any) {
	if r := c.opened; r != nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.rows = append(r.rows, row)
	}
}

// while ends the call when a condition returns an error.
func (c *call) while(condition func(v *fsm.View) error) {
	if r := c.opened; r != nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.conditions = append(r.conditions, condition)
	}
}

// whileAllowed ends the call when the user loses a right beside that of the route.
func (c *call) whileAllowed(right access.Right) {
	c.while(func(v *fsm.View) error {
		_, access, err := c.recheck(v)
		if err != nil {
			return err
		}

		return access.Need(right, "")
	})
}

// admit checks the user's right to the route and to the objects in the path, in the view of the call.
// The right may be gone since the authentication if the body came slowly, or after a wait.
func (c *call) admit() error {
	if c.token == nil {
		return nil
	}

	user, access, err := c.recheck(c.view)
	if err != nil {
		return err
	}
	c.user, c.access = user, access

	return c.checkPath()
}
