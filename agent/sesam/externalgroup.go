package sesam

import (
	"cmp"
	"context"
	"fmt"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
)

// readExternalGroups reads the directory groups and the server's groups that each one maps to. The
// mappings are requested one by one, because their form in a list isn't known.
func readExternalGroups(ctx context.Context, c *rest.Client, _ *serverState) ([]fsm.Observed, error) {
	all, err := observeList(ctx, c, "externalgroups", nil, func(o rest.Object) fsm.Observed {
		return fsm.Observed{
			Name:   o.Text("externalId"),
			Remote: o.Text("id"),
			Facts:  fsm.Facts{Enabled: o.Bool("enabled", true)},
		}
	})
	if err != nil {
		return nil, err
	}

	for i := range all {
		v, err := c.Get(ctx, rest.PathV2+"externalgroups/"+all[i].Remote+"/groups")
		if rest.IsNotFound(err) {
			continue // deleted since the listing
		}
		if err != nil {
			return nil, fmt.Errorf("groups of %s: %w", all[i].Name, err)
		}

		groups, isList := v.Data.([]any)
		all[i].Facts.Groups = rest.Object{"groups": v.Data}.Names("groups")
		if v.Data != nil && !isList || len(all[i].Facts.Groups) == 0 && len(groups) > 0 {
			rest.MeterOf(ctx).Skipped++
		}
	}

	return all, nil
}

// setGroups maps an external group to exactly the groups of the step.
func setGroups(ctx context.Context, c *rest.Client, n *nameIndex, s *fsm.Step, id string) error {
	groups := []string{}
	for _, name := range s.Facts.Groups {
		groups = append(groups, cmp.Or(n.renamed[name], name))
	}

	// Servers are known to accept the groups as a list inside a list.
	_, err := c.Post(ctx, rest.PathV2+"externalgroups/"+id+"/groups", [][]string{groups})
	return err
}
