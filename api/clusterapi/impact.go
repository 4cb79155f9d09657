package clusterapi

import (
	"slices"

	"bcm/api/backupapi"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/placement"
)

// Impact lists what stops working or is lost if a node fails.
type Impact struct {
	// Name of the node
	Node string `json:"node"`

	// Names of the clients that the node is responsible for
	Clients []string `json:"clients"`

	// Names of clients with tasks that no other node could run now
	WithoutRunner []string `json:"without_runner"`

	// Names of clients whose backups would wait for a complete copy or for the return of the node
	Waiting []string `json:"waiting"`

	// Names of clients whose copy on the node no other storage could take over now. A drain waits for one
	LosingCopy []string `json:"losing_copy,omitempty"`

	// Repositories whose only complete copy is on this node
	OnlyCopies []OnlyCopies `json:"only_copies"`

	// Ids of the backups running on the node
	Backups []string `json:"backups"`

	// Ids of the restores and other jobs running on the node
	Jobs []string `json:"jobs"`

	// Names of the SEP sesam servers that only this node can reach
	Servers []string `json:"servers"`

	// Names of the tasks whose restore drills run only on this node; absent if there are none
	DrillTasks []string `json:"drill_tasks,omitempty"`

	// Name of the bucket that the node owns. The only copies are not lost with the node: they stay
	// there until another storage takes its place
	Bucket string `json:"bucket,omitempty"`

	// Whether it is the only manager with a vote. Without it, nothing can be changed and no backup starts
	OnlyVoter bool `json:"only_voter,omitempty"`

	// Whether the other managers would have no majority without it at the moment
	NeededForMajority bool `json:"needed_for_majority,omitempty"`

	// Whether it is a spare manager, which has no vote
	Spare bool `json:"spare,omitempty"`

	// Transfers to SEP sesam servers that would be cut; absent if none can pass through the node
	Transfers *OpenTransfers `json:"transfers,omitempty"`

	// Only for a SEP sesam server
	Server *ServerImpact `json:"server,omitempty"`
}

// OnlyCopies is a repository that would lose data with the node.
type OnlyCopies struct {
	// Name of the repository
	Repository string `json:"repository"`

	// Names of the clients whose data it holds
	Clients []string `json:"clients"`

	// Number of backups in the repository; absent if the grid lists none
	Backups int `json:"backups,omitempty"`

	// How many of these backups no other online storage has; absent for none. The node may have further data, such as
	// backups in the bin, or backups that a recovered grid doesn't list yet
	OnlyHere int `json:"only_here,omitempty"`
}

func showOnlyCopies(c *rest.Call, volume *fsm.Repository, storage string) OnlyCopies {
	countVisible := func(all []*fsm.Backup) int {
		return len(slices.DeleteFunc(all, func(b *fsm.Backup) bool { return !c.Sees(b) }))
	}

	return OnlyCopies{
		Repository: volume.Name,
		Clients:    backupapi.ShowRepository(c, volume).Clients,
		Backups:    countVisible(slices.Collect(c.View.BackupsIn(c.View.WholeRepository(volume.ID)))),
		OnlyHere:   countVisible(c.View.BackupsOnlyOn(volume, storage)),
	}
}

// viewWithDrains returns the view in which the nodes of the parameter draining take no more work.
func viewWithDrains(c *rest.Call) (*fsm.View, error) {
	var nodes []*fsm.Node
	for _, ref := range c.Query["draining"] {
		n, err := rest.Find(c.View.Nodes, "node", ref)
		if err != nil {
			return nil, err
		}

		nodes = append(nodes, n)
	}

	return placement.WhileDraining(c.View, nodes...), nil
}

func nodeImpact(c *rest.Call) (Impact, error) {
	n, err := rest.Find(c.View.Nodes, "node", c.PathParam("node"))
	if err != nil {
		return Impact{}, err
	}

	names := func(ids []string) []string {
		names := make([]string, 0, len(ids))
		for _, client := range rest.Visible(c, c.View.Clients, ids) {
			names = append(names, client.Name)
		}
		return names
	}

	v, err := viewWithDrains(c)
	if err != nil {
		return Impact{}, err
	}

	i := placement.ImpactOf(v, n)
	out := Impact{
		Node:          n.Name,
		Clients:       names(i.Clients),
		WithoutRunner: names(i.StrandedClients),
		Waiting:       names(i.Waiting),
		LosingCopy:    names(placement.LosingCopy(v, n, c.Now())),
		OnlyVoter:     isOnlyVoter(c, n),
		Transfers:     showTransfers(c.API, c.View, n),
		OnlyCopies:    []OnlyCopies{},
		Backups:       []string{},
		Jobs:          []string{},
		Servers:       []string{},
	}

	out.NeededForMajority = isNeededForMajority(c, n.ID)
	if m, err := findMember(c, n.ID); err == nil {
		out.Spare = m.Spare
	}

	if s, ok := c.View.Servers.Get(n.ID); ok {
		out.addServer(c, s)
	}
	if b, ok := c.View.BucketOf(n.ID); ok {
		out.Bucket = b.Name
	}

	for _, r := range rest.Visible(c, c.View.Repositories, i.OnlyCopies) {
		out.OnlyCopies = append(out.OnlyCopies, showOnlyCopies(c, r, n.ID))
	}

	for _, b := range rest.Visible(c, c.View.Backups, i.Backups) {
		out.Backups = append(out.Backups, b.ID)
	}

	for _, j := range rest.Visible(c, c.View.Jobs, i.Jobs) {
		out.Jobs = append(out.Jobs, j.ID)
	}

	for _, t := range rest.Visible(c, c.View.Tasks, i.DrillTasks) {
		out.DrillTasks = append(out.DrillTasks, t.Name)
	}

	for _, id := range i.Servers {
		out.Servers = append(out.Servers, model.NodeName(c.View, id))
	}

	return out, nil
}
