package sesam

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strconv"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
)

// renamedSuffix ends the name of the trial's group while its renaming is tried.
const renamedSuffix = "-b"

func (o *trialObject) chooseID() string {
	o.chosenID = strconv.Itoa(100_000 + rand.N(900_000_000)) //nolint:gosec // it is no secret
	return o.chosenID
}

// createWithID creates a user or group with an id of its own choice, as a synchronisation does.
func (t *trial) createWithID(ctx context.Context, o *trialObject, step fsm.Step) (string, error) {
	if step.Kind != fsm.ServerACL {
		step.Remote = o.chooseID()
	}

	return create(ctx, t.Client, t.index, &step)
}

// tryChanges tries the ways in which a synchronisation changes users and groups.
func (t *trial) tryChanges(ctx context.Context) {
	for _, step := range []struct {
		name, consequence string
		try               func(context.Context, *trialObject) finding
	}{
		{"chosen-ids", "after a lost answer, a new user or group must be linked by hand", t.checkChosenIDs},
		{"partial-update", "a change by bcm may reset other fields; don't manage the server", t.tryPartialUpdate},
		{"rename-group", "groups keep their old names on the server", t.tryRenaming},
		{"change-roles", "groups keep roles that bcm has withdrawn", t.tryRoles},
	} {
		f, lacking := t.lacks("group")
		if !lacking {
			f = step.try(ctx, t.object("group"))
		}

		t.add(step.name, step.consequence, f)
	}
}

func (t *trial) checkChosenIDs(context.Context, *trialObject) finding {
	for _, o := range t.made {
		if o.confirmed && o.chosenID != "" && o.id != o.chosenID {
			return fails("the %s has got another id", o.noun)
		}
	}

	return works("the server takes the ids that bcm chooses")
}

func (t *trial) tryPartialUpdate(ctx context.Context, o *trialObject) finding {
	if _, lacking := t.lacks("user"); !lacking {
		o = t.object("user")
	}

	before, err := t.find(ctx, o)
	if err != nil {
		return failure(err)
	}

	wanted := observedUser(before).Facts
	holds := func(row rest.Object) bool { return len(wanted.Diff(new(observedUser(row).Facts))) == 0 }
	if err := t.readBack(ctx, o, t.set(ctx, o, "enabled", wanted.Enabled), holds); err != nil {
		return failure(err)
	}

	return works("the %s keeps the fields that an update leaves out", o.noun)
}

func (t *trial) tryRenaming(ctx context.Context, group *trialObject) finding {
	id, names := group.id, []string{t.name + renamedSuffix, t.name}
	group.matches = func(row rest.Object) bool { return slices.Contains(names, row.Text("name")) }

	var err error
	for _, name := range names {
		holds := func(row rest.Object) bool { return row.Text("name") == name && row.Text("id") == id }
		err = errors.Join(err, t.readBack(ctx, group, t.set(ctx, group, "name", name), holds))
	}
	if err != nil {
		return failure(err)
	}

	return works("the group keeps its id")
}

// tryRoles takes the group's role away, and gives it back.
func (t *trial) tryRoles(ctx context.Context, group *trialObject) finding {
	var roles groupRoles
	if roles.read(ctx, t.Client) != nil {
		return notTried("needs roles")
	}

	for _, wanted := range [][]string{nil, {fsm.ReadOnlyRole}} {
		step := &fsm.Step{Facts: fsm.Facts{Roles: wanted}, Was: &fsm.Facts{}}
		if err := errors.Join(roles.set(ctx, t.Client, step, group.id), roles.read(ctx, t.Client)); err != nil {
			return failure(err)
		}

		isOfGroup := func(o rest.Object) bool { return o.Text("groupId") == group.id }
		if slices.ContainsFunc(roles.relations, isOfGroup) != (wanted != nil) {
			return failure(errNotApplied)
		}
	}

	return works("the group loses and gets a role")
}
