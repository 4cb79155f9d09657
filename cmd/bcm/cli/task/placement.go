package task

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

// placementFlags choose the nodes that back up and store a client's data.
type placementFlags struct {
	copies             int
	spread             string
	managers, storages constraintFlags
}

// constraintFlags restrict the nodes to choose from.
type constraintFlags struct {
	prefix        string // prefix of the flags: "manager" or "storage"
	sites, labels []string
}

func (p *placementFlags) flags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.IntVar(&p.copies, "copies", 1, "number of copies, each on another storage; at most 8")
	f.StringVar(&p.spread, "spread", "", "keep copies apart by site, or by label:KEY")
	p.managers.prefix, p.storages.prefix = "manager", "storage"
	p.managers.flags(cmd, "only use backup managers")
	p.storages.flags(cmd, "only use storages")
}

func (c *constraintFlags) flags(cmd *cobra.Command, usagePrefix string) {
	cmd.Flags().StringSliceVar(&c.sites, c.prefix+"-site", nil, usagePrefix+" at this site; may be repeated")
	cmd.Flags().StringSliceVar(&c.labels, c.prefix+"-label", nil,
		usagePrefix+" with this label, name=value; may be repeated")
}

// change returns the placement for a request, or nil if none of its flags was set.
func (p *placementFlags) change(cmd *cobra.Command) (_ *client.PlacementChange, err error) {
	placement := client.PlacementChange{Spread: command.Given(cmd, "spread", p.spread)}
	if placement.Managers, err = p.managers.change(cmd); err != nil {
		return nil, err
	}

	placement.Storages, err = p.storages.change(cmd)
	return command.Optional(placement), err
}

func (c *constraintFlags) change(cmd *cobra.Command) (*client.ConstraintChange, error) {
	// --storage-site "" removes all sites.
	sites := slices.DeleteFunc(slices.Clone(c.sites), func(site string) bool { return site == "" })
	pairs, err := usage.Pairs(c.prefix+"-label", c.labels)

	return command.Optional(client.ConstraintChange{
		Sites:  command.GivenList(cmd, c.prefix+"-site", sites),
		Labels: command.Given(cmd, c.prefix+"-label", pairs),
	}), err
}

// constraintText describes a constraint, or returns "" if there is none.
func constraintText(c client.Constraint) string {
	var parts []string
	if len(c.Sites) > 0 {
		parts = append(parts, "at "+strings.Join(c.Sites, " or "))
	}
	if len(c.Labels) > 0 {
		parts = append(parts, "with "+format.Labels(c.Labels))
	}

	return strings.Join(parts, ", ")
}
