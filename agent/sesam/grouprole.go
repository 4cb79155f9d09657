package sesam

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/table"
)

// groupRoles has the roles of a server's groups. Only the older API has calls for them.
type groupRoles struct {
	names     namesByID
	relations []rest.Object
}

// readGroups reads the groups with their roles. Without the roles, the server lacks only that capability.
func readGroups(ctx context.Context, c *rest.Client, s *serverState) ([]fsm.Observed, error) {
	groups, err := observeList(ctx, c, "groups", nil, observedGroup)
	if err != nil {
		return nil, err
	}

	delete(s.missingCapabilities, fsm.CanRoles)
	switch err := s.roles.read(new(rest.Meter).Watch(ctx), c); {
	case isLack(err) || errors.Is(err, rest.ErrProtocol):
		s.missingCapabilities[fsm.CanRoles] = err.Error()
		return groups, nil
	case err != nil:
		return nil, fmt.Errorf("roles: %w", err)
	}

	byGroup := make(map[string][]string)
	for _, relation := range s.roles.relations {
		byGroup[relation.Text("groupId")] = append(byGroup[relation.Text("groupId")], s.roles.nameIn(relation))
	}

	for i := range groups {
		groups[i].Facts.HasRoles, groups[i].Facts.Roles = true, table.SortedSet(byGroup[groups[i].Remote])
	}

	return groups, nil
}

// read reads the relations, and the names of the roles if it lacks one.
func (r *groupRoles) read(ctx context.Context, c *rest.Client) error {
	r.relations = nil
	err := c.ForEach(ctx, rest.PathRoleRelations, nil, func(o rest.Object) { r.relations = append(r.relations, o) })
	lacksIDs := func(o rest.Object) bool { return o.Text("groupId") == "" || o.Text("roleId") == "" }
	if slices.ContainsFunc(r.relations, lacksIDs) {
		return errNotUnderstood
	}

	isUnknown := func(o rest.Object) bool { return r.names[o.Text("roleId")] == "" }
	if err != nil || len(r.names) > 0 && !slices.ContainsFunc(r.relations, isUnknown) {
		return err
	}

	r.names = make(namesByID)
	return c.ForEach(ctx, rest.PathRoles, nil, func(o rest.Object) { r.names[o.Text("id")] = o.Text("name") })
}

func (r *groupRoles) nameIn(relation rest.Object) string {
	return cmp.Or(r.names[relation.Text("roleId")], "#"+relation.Text("roleId"))
}

// set gives a group the roles of a step. It takes away first.
func (r *groupRoles) set(ctx context.Context, c *rest.Client, s *fsm.Step, group string) error {
	for _, relation := range r.relations {
		if relation.Text("groupId") != group || slices.Contains(s.Facts.Roles, r.nameIn(relation)) {
			continue
		}
		if _, err := c.Get(ctx, rest.PathRoleRelations+"/"+relation.Text("id")+"/delete"); err != nil {
			return err
		}
	}

	missing := fsm.Without(s.Facts.Roles, s.Was.Roles)
	for id, name := range r.names {
		if !slices.Contains(missing, name) {
			continue
		}

		missing = fsm.Without(missing, []string{name})
		relation := map[string]json.Number{"groupId": json.Number(group), "roleId": json.Number(id)}
		if _, err := c.Post(ctx, rest.PathRoleRelations, relation); err != nil {
			return err
		}
	}

	if len(missing) > 0 {
		return fmt.Errorf("the server has no role %s", missing[0])
	}

	return nil
}
