package sesam

import (
	"context"
	"fmt"

	"bcm/fsm"
)

// externalGroups reads the directory groups and the server's groups that each one maps to. The
// mappings are requested one by one, because their form in a list isn't known.
func externalGroups(ctx context.Context, c *client, _ *serverState) ([]fsm.Observed, error) {
	all, err := c.observeList(ctx, "externalgroups", nil, func(o object) fsm.Observed {
		return fsm.Observed{
			Name:   o.text("externalId"),
			Remote: o.text("id"),
			Facts:  fsm.Facts{Enabled: o.Bool("enabled", true)},
		}
	})
	if err != nil {
		return nil, err
	}

	for i := range all {
		v, err := c.get(ctx, PathV2+"externalgroups/"+all[i].Remote+"/groups")
		if IsNotFound(err) {
			continue // deleted since the listing
		}
		if err != nil {
			return nil, fmt.Errorf("groups of %s: %w", all[i].Name, err)
		}

		all[i].Facts.Groups = object{"groups": v.Data}.names("groups")
	}

	return all, nil
}

// setGroups maps an external group to exactly the groups of the step.
func (c *client) setGroups(ctx context.Context, s *fsm.Step, id string) error {
	groups := append([]string{}, s.Facts.Groups...)
	_, err := c.post(ctx, PathV2+"externalgroups/"+id+"/groups", [][]string{groups}) // this nested form is known to work
	return err
}
