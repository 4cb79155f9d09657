package task

import (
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

// addTo adds the values of the flags to a request body.
func (p *placementFlags) addTo(body command.Changes, cmd *cobra.Command) error {
	body.AddFlag(cmd, "copies", "copies", p.copies)
	placement := make(command.Changes)
	placement.AddFlag(cmd, "spread", "spread", p.spread)

	for _, c := range []*constraintFlags{&p.managers, &p.storages} {
		if err := c.addTo(placement, cmd); err != nil {
			return err
		}
	}

	if len(placement) > 0 {
		body["placement"] = placement
	}

	return nil
}

func (c *constraintFlags) addTo(placement command.Changes, cmd *cobra.Command) error {
	sites := []string{}
	for _, site := range c.sites {
		if site != "" { // --storage-site "" removes all sites
			sites = append(sites, site)
		}
	}

	pairs, err := usage.Pairs(c.prefix+"-label", c.labels)
	if err != nil {
		return err
	}

	constraint := make(command.Changes)
	constraint.AddFlag(cmd, c.prefix+"-site", "sites", sites)
	constraint.AddFlag(cmd, c.prefix+"-label", "labels", pairs)

	if len(constraint) > 0 {
		placement[c.prefix+"s"] = constraint
	}

	return nil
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
