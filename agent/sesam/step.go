package sesam

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/table"
)

// applyStep carries out the possible part of a step, and returns the object's id. Repeating it does no harm.
// If the server lacks a group or refuses the change, it still revokes what a user may no longer have, and returns
// an error for the rest. It doesn't modify n.
func applyStep(ctx context.Context, c *rest.Client, n *nameIndex, wanted *fsm.Step) (id string, err error) {
	id = n.ids[wanted.Kind][wanted.Name]
	isNamesake := id != "" && wanted.Remote != "" && id != wanted.Remote && wanted.Kind != fsm.ServerACL
	isGone := id == "" && wanted.Do != fsm.CreateStep
	if isNamesake || isGone {
		return "", errOutdated
	}

	// A later take-over enables the strangers that the cluster has disabled, so it must not claim another's deed.
	now := n.facts[wanted.Kind][wanted.Name]
	locksOut := wanted.Do == fsm.DisableStep && wanted.Object == ""
	if locksOut && now != nil && !now.Enabled {
		return "", errOutdated
	}

	s, lacking := n.withoutUnknownSubjects(rebase(wanted, now))
	switch {
	case s.Do == fsm.RemoveStep && len(s.Facts.Rights) == 0:
		err = removeObject(ctx, c, s.Kind, id)
	case id == "":
		id, err = create(ctx, c, n, s)
	default:
		err = change(ctx, c, n, s, id)
	}

	if isRefusal(err) && s.Kind == fsm.ServerUser && s.Was != nil {
		err = errors.Join(err, updateObject(ctx, c, n, revocationOf(s), id))
	}

	return id, errors.Join(err, lacking)
}

// errOutdated means that the object of a step is no longer there. The next comparison decides anew.
var errOutdated = errors.New("it has changed on the server")

func isRefusal(err error) bool {
	_, refused := errors.AsType[*rest.Refusal](err)
	return refused
}

// rebase returns the step for an object as it is now, so that it undoes no change that the cluster has not seen yet.
func rebase(wanted *fsm.Step, now *fsm.Facts) *fsm.Step {
	if now == nil {
		return wanted
	}

	s, was := *wanted, fsm.ValueOf(wanted.Was)
	merge := func(now, was, wanted []string) []string {
		return table.SortedSet(append(fsm.Without(now, fsm.Without(was, wanted)), fsm.Without(wanted, was)...))
	}

	s.Was = now
	s.Facts.Groups = merge(now.Groups, was.Groups, s.Facts.Groups)
	s.Facts.Roles = merge(now.Roles, was.Roles, s.Facts.Roles)
	s.Facts.Rights = merge(now.Rights, was.Rights, s.Facts.Rights)
	if wanted.Was == nil || was.Enabled {
		s.Facts.Enabled = s.Facts.Enabled && now.Enabled
	}

	return &s
}

// withoutUnknownSubjects returns the step without the groups and users that it would add although the server lacks
// them, and an error that names them.
func (n *nameIndex) withoutUnknownSubjects(s *fsm.Step) (*fsm.Step, error) {
	var lacking []string
	lacks := func(kind fsm.RemoteKind, name string) bool {
		id, subject := n.ids[kind][name], fsm.Subject(kind, name)
		if id != "" && (cmp.Or(s.IDs[subject], id) == id || n.created[subject]) {
			return false
		}

		lacking = append(lacking, string(kind)+" "+name)
		return true
	}

	p, was := *s, fsm.ValueOf(s.Was)
	p.Facts.Groups = slices.DeleteFunc(slices.Clone(s.Facts.Groups), func(name string) bool {
		return !slices.Contains(was.Groups, name) && lacks(fsm.ServerGroup, name)
	})

	p.Facts.Rights = slices.DeleteFunc(slices.Clone(s.Facts.Rights), func(right string) bool {
		return !slices.Contains(was.Rights, right) && lacks(fsm.ListEntry(right).Target())
	})
	if len(lacking) > 0 {
		return &p, fmt.Errorf("the server has no %s", strings.Join(lacking, ", "))
	}

	return &p, nil
}

// revocationOf returns a step that only revokes what a user may no longer have. Everything else stays as it is on
// the server, so that the server has no reason to refuse.
func revocationOf(s *fsm.Step) *fsm.Step {
	revocation := &fsm.Step{Kind: s.Kind, Facts: *s.Was, Was: s.Was}
	revocation.Facts.Enabled = s.Was.Enabled && s.Facts.Enabled
	revocation.Facts.Groups = fsm.Without(s.Was.Groups, fsm.Without(s.Was.Groups, s.Facts.Groups))

	return revocation
}

// create creates an object. If the server refuses, it tries again without a user's password, and without the chosen id.
func create(ctx context.Context, c *rest.Client, n *nameIndex, s *fsm.Step) (id string, err error) {
	id, err = createObject(ctx, c, n, s)
	if isRejection(err) && s.Remote != "" {
		retry := *s
		retry.Remote = ""
		id, err = createObject(ctx, c, n, &retry)
	}

	if isRejection(err) && s.Kind == fsm.ServerUser && s.Secret != "" && s.Remote != "" {
		retry := *s
		retry.Secret = ""
		id, _ = createObject(ctx, c, n, &retry) // the first error says more
	}

	if err == nil && s.Kind == fsm.ServerExternal {
		err = setGroups(ctx, c, n, s, id)
	}

	return id, err
}

// isRejection reports whether the server has refused the content of a request, and so has not carried it out.
func isRejection(err error) bool {
	refusal, ok := errors.AsType[*rest.Refusal](err)
	return ok && refusal.Status == http.StatusBadRequest
}

// change changes an object. A password that somebody else knows must be gone first.
func change(ctx context.Context, c *rest.Client, n *nameIndex, s *fsm.Step, id string) error {
	if s.ResetPassword {
		reset := &fsm.Step{
			Kind:   s.Kind,
			Facts:  *s.Was,
			Was:    s.Was,
			Secret: randomPassword(),
		}
		if err := updateObject(ctx, c, n, reset, id); err != nil {
			return err
		}
	}

	// Roles and mappings have calls of their own. The object is enabled after them, and disabled before.
	calls := []func() error{func() error { return updateObject(ctx, c, n, s, id) }}
	switch differing := s.Was.Diff(&s.Facts); {
	case slices.Contains(differing, fsm.FactRoles):
		calls = append(calls, func() error { return n.roles.set(ctx, c, s, id) })
	case slices.Contains(differing, fsm.FactGroups) && s.Kind == fsm.ServerExternal:
		calls = append(calls, func() error { return setGroups(ctx, c, n, s, id) })
	}

	if s.Facts.Enabled {
		slices.Reverse(calls)
	}

	for _, call := range calls {
		if err := call(); err != nil {
			return err
		}
	}

	return nil
}
