package fsm

import (
	"fmt"
	"slices"
	"strings"
)

// MaxCopies is the greatest number of storages that a client's data can be on.
const MaxCopies = 8

// Placement says which nodes may handle and keep a client's data. Empty fields do not
// restrict the choice.
type Placement struct {
	Managers Constraint `cbor:"managers,omitzero"` // which backup managers may run its backups
	Storages Constraint `cbor:"storages,omitzero"` // which storages may keep its data
	// Spread is what two copies must not have in common: "site", or "label:KEY". Without
	// it, copies are on different nodes, and at different sites if possible.
	Spread string `cbor:"spread,omitempty"`
}

// Constraint says which nodes are suitable: those that have all of the labels and, if sites
// are given, are at one of them.
type Constraint struct {
	Sites  []string          `cbor:"sites,omitempty"`
	Labels map[string]string `cbor:"labels,omitempty"`
}

// SpreadSite and SpreadLabel are the ways to spread copies.
const (
	SpreadSite  = "site"
	SpreadLabel = "label:" // followed by the key of the label
)

// Empty reports whether every node is suitable.
func (c *Constraint) Empty() bool { return len(c.Sites) == 0 && len(c.Labels) == 0 }

// Unmet returns why a node at that site and with those labels is not suitable, "" when it is.
func (c *Constraint) Unmet(site string, labels map[string]string) string {
	if len(c.Sites) > 0 && !slices.Contains(c.Sites, site) {
		return fmt.Sprintf("it is at site %q, not at %s", site, strings.Join(c.Sites, " or "))
	}

	first := "" // the missing label that sorts first
	for key, value := range c.Labels {
		has, ok := labels[key]
		if (!ok || has != value) && (first == "" || key+"="+value < first) {
			first = key + "=" + value
		}
	}

	if first != "" {
		return "it lacks the label " + first
	}

	return ""
}

func (c *Constraint) check(field string) error {
	if len(c.Sites) > 64 {
		return InvalidField(field+".sites", "at most 64")
	}

	for _, site := range c.Sites {
		if site == "" || len(site) > 255 {
			return InvalidField(field+".sites", "a site has 1 to 255 bytes: %q", site)
		}
	}

	if err := CheckLabels(c.Labels); err != nil {
		return InvalidField(field+".labels", "at most 64, with keys of 1 to 63 bytes and values of at most 255")
	}

	return nil
}

// Check returns an error for a placement that no node could meet.
func (p *Placement) Check() error {
	if err := p.Managers.check("placement.managers"); err != nil {
		return err
	}
	if err := p.Storages.check("placement.storages"); err != nil {
		return err
	}

	key, labelled := strings.CutPrefix(p.Spread, SpreadLabel)
	if p.Spread != "" && p.Spread != SpreadSite && (!labelled || key == "" || len(key) > 63) {
		return InvalidField("placement.spread", "%q is neither site nor label:KEY, nor empty", p.Spread)
	}

	return nil
}

// PlacementChange changes a part of a placement.
type PlacementChange struct {
	Managers ConstraintChange `cbor:"managers,omitzero"`
	Storages ConstraintChange `cbor:"storages,omitzero"`
	Spread   *string          `cbor:"spread,omitempty"`
}

// ConstraintChange changes a part of a constraint.
type ConstraintChange struct {
	Sites  *[]string          `cbor:"sites,omitempty"`
	Labels *map[string]string `cbor:"labels,omitempty"`
}

// Of returns the placement p with the change applied.
func (c *PlacementChange) Of(p Placement) Placement {
	SetIfGiven(&p.Managers.Sites, c.Managers.Sites)
	SetIfGiven(&p.Managers.Labels, c.Managers.Labels)
	SetIfGiven(&p.Storages.Sites, c.Storages.Sites)
	SetIfGiven(&p.Storages.Labels, c.Storages.Labels)
	SetIfGiven(&p.Spread, c.Spread)

	return p
}

// clientsOfJob returns the clients whose data a job reads.
func (t *Tables) clientsOfJob(j *Job) []*Client {
	b, _ := t.Backups.Get(j.Backup)
	if client, ok := t.Clients.Get(ValueOf(b).Client); ok {
		return []*Client{client}
	}

	return slices.Collect(t.Clients.By("repository", j.Repository))
}

// PlacementOfJob returns a function that reports whether a backup manager may get the key that a job needs. If no
// node suits all clients of a shared repository, those of each client may: its backups give them the same key.
func (t *Tables) PlacementOfJob(j *Job) func(*Node) bool {
	clients := t.clientsOfJob(j)
	suitsAll := func(n *Node) bool {
		return !slices.ContainsFunc(clients, func(c *Client) bool { return n.WhyUnfit(&c.Placement.Managers) != "" })
	}

	for n := range t.Nodes.By("role", RoleBackupManager) {
		if suitsAll(n) {
			return suitsAll
		}
	}

	return func(n *Node) bool {
		return slices.ContainsFunc(clients, func(c *Client) bool { return n.WhyUnfit(&c.Placement.Managers) == "" })
	}
}
