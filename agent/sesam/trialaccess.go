package sesam

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/sesamcheck"
)

// tryAccess finds out what the server lets the trial's user do.
func (t *trial) tryAccess(ctx context.Context) {
	t.add("password", "users can't log in with a password that bcm has set", t.tryPassword(ctx))
	t.add("denial", "a denial that is written through the API hides nothing", t.tryDenial(ctx))
	t.add("denial-order", "the effect of a grant beside a denial is unknown", t.tryDenialOrder(ctx))
	t.add("inheritance", "the access list of a location does not cover its clients", t.tryInheritance(ctx))
	t.add("disable-user", "users who are disabled in bcm may still log in", t.tryDisabling(ctx))
	t.add("leave-group", "users keep rights that bcm has withdrawn", t.tryLeaving(ctx))
}

// asUser returns a new client of the trial's user, because a session may keep the rights of its login.
func (t *trial) asUser() *rest.Client {
	access := t.Access
	access.Account, access.Password = t.name, t.password

	c := rest.NewClient(access, nil)
	c.HTTP = t.HTTP // for the same route
	return c
}

func (t *trial) logInAsUser(ctx context.Context) error {
	c := t.asUser()
	defer logOut(ctx, c)

	_, err := c.Login(ctx)
	return err
}

// userSees reports whether the user finds the trial's client and task.
func (t *trial) userSees(ctx context.Context) (client, task bool, err error) {
	c := t.asUser()
	defer logOut(ctx, c)

	look := func(seen *bool) func(rest.Object) {
		return func(o rest.Object) { *seen = *seen || o.Text("name") == t.name }
	}

	err = c.ForEach(ctx, rest.PathV2+"clients", nil, look(&client))
	if err == nil && t.object("task").confirmed {
		err = c.ForEach(ctx, rest.PathV2+"backups/findTasks", struct{}{}, look(&task))
	}

	return client, task, err
}

func (t *trial) tryPassword(ctx context.Context) finding {
	if f, lacking := t.lacks("user"); lacking {
		return f
	}
	if err := t.logInAsUser(ctx); err != nil {
		return failure(err)
	}

	return works("the user logs in with a changed password")
}

// denial returns the entry of an access list that denies the group everything. Its form is a guess.
func (t *trial) denial() string {
	return fmt.Sprintf(`{"id":%s,"type":"GROUP","permissions":{"deny":%q}}`, t.object("group").id, fsm.FullPermission)
}

func hasDenial(list rest.Object) bool {
	return strings.Contains(strings.Join(rightsOf(list.Text("value"), nil), " "), "deny="+fsm.FullPermission)
}

// setEntries replaces the client's access list by an empty one, or by one with a denial.
func (t *trial) setEntries(ctx context.Context, entries ...string) error {
	list := t.object("acl")
	err := t.set(ctx, list, "value", "["+strings.Join(entries, ",")+"]")

	return t.readBack(ctx, list, err, func(row rest.Object) bool { return hasDenial(row) == (len(entries) > 0) })
}

func (t *trial) tryDenial(ctx context.Context) finding {
	if f, lacking := t.lacks("acl"); lacking {
		return f
	}

	var sawClient, sawTask bool
	var err error
	if t.statusOf("password") == sesamcheck.Works {
		sawClient, sawTask, err = t.userSees(ctx)
	}

	if err = errors.Join(err, t.setEntries(ctx, t.denial())); err != nil {
		return failure(err)
	}
	if !sawClient {
		return notTried("the server stores it, but there is no user who saw the client before")
	}

	switch client, task, err := t.userSees(ctx); {
	case err != nil:
		return failure(err)
	case client:
		return fails("the user still sees the client")
	case sawTask && !task:
		return works("it hides the client and its task")
	}

	return works("it hides only the client")
}

func (t *trial) tryDenialOrder(ctx context.Context) finding {
	if t.statusOf("denial") != sesamcheck.Works {
		return notTried("needs denial")
	}

	list := t.object("acl")
	list.needs = append(list.needs, "user")
	grant := fmt.Sprintf(`{"id":%s,"type":"USER","permissions":{"allow":%q}}`, t.object("user").id, fsm.FullPermission)
	if err := t.setEntries(ctx, t.denial(), grant); err != nil {
		return failure(err)
	}

	switch client, _, err := t.userSees(ctx); {
	case err != nil:
		return failure(err)
	case client:
		return works("a user's grant wins over a group's denial")
	}

	return works("a group's denial wins over a user's grant")
}

func (t *trial) tryInheritance(ctx context.Context) finding {
	if t.statusOf("denial") != sesamcheck.Works {
		return notTried("needs denial")
	}
	if err := t.setEntries(ctx); err != nil {
		return failure(err)
	}
	if f := t.writeObject(ctx, t.locationList()); f.Status != sesamcheck.Works {
		return f
	}

	switch client, _, err := t.userSees(ctx); {
	case err != nil:
		return failure(err)
	case client:
		return fails("the user sees a client in a denied location")
	}

	return works("a denial for the location hides its client")
}

func (t *trial) tryDisabling(ctx context.Context) finding {
	if t.statusOf("password") != sesamcheck.Works {
		return notTried("needs password")
	}
	if err := updateObject(ctx, t.Client, t.index, new(t.userStep(false)), t.object("user").id); err != nil {
		return failure(err)
	}

	switch err := t.logInAsUser(ctx); {
	case err == nil:
		return fails("the disabled user still logs in")
	case !errors.Is(err, rest.ErrLogin) && !errors.Is(err, rest.ErrDenied):
		return failure(err)
	}

	return works("the server refuses the disabled user")
}

func (t *trial) tryLeaving(ctx context.Context) finding {
	if f, lacking := t.lacks("user"); lacking {
		return f
	}

	user, hasLeft := t.object("user"), func(row rest.Object) bool { return len(row.Names("groups")) == 0 }
	err := updateObject(ctx, t.Client, t.index, &fsm.Step{Kind: fsm.ServerUser}, user.id)
	if err = t.readBack(ctx, user, err, hasLeft); err != nil {
		return failure(err)
	}

	return works("the user is no longer in the group")
}
