package placement

import (
	"cmp"
	"slices"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// returnAfter is the time from the last failure of a storage until it may become the primary again.
const returnAfter = time.Hour

func steadyAt(n *fsm.Node) table.Time { return n.DropOuts.Last.Add(returnAfter) }

// nearSites are the sites at which a primary is near the readers of its clients.
type nearSites map[string]bool

func (s nearSites) has(n *fsm.Node) bool { return s[n.Site] && !n.InBucket() }

// distance is least for a disk near the readers, and greatest for a bucket.
func (s nearSites) distance(n *fsm.Node) int { return oneIf(!s.has(n)) + oneIf(n.InBucket()) }

// gains reports whether a storage would be a better primary than all chosen ones.
func (s nearSites) gains(chosen []*fsm.Node, n *fsm.Node) bool {
	return !slices.ContainsFunc(chosen, func(other *fsm.Node) bool { return s.distance(other) <= s.distance(n) })
}

// readerSites returns the sites with disks at which the clients of a volume are read, nil if there is no choice.
func (c *Chooser) readerSites(volume *fsm.Repository) nearSites {
	id := cmp.Or(volume.Parent, volume.ID)
	sites, ok := c.near[id]
	mayHaveData := !volume.HasData && c.v.FoundRepositories.Has(id)
	if ok || len(c.diskSites) < 2 || mayHaveData {
		return sites
	}

	sites = nearSites{}
	for client := range c.v.Clients.By("repository", id) {
		for _, n := range c.readers(client, !volume.HasData) {
			if c.diskSites[n.Site] {
				sites[n.Site] = true
			}
		}
	}

	c.near[id] = sites
	return sites
}

// readers returns the nodes that read a client. Once it has data, their outages change nothing.
func (c *Chooser) readers(client *fsm.Client, isNew bool) (nodes []*fsm.Node) {
	ids := []string{client.Node}
	for t := range c.v.Tasks.By("client", client.ID) {
		ids = append(ids, t.Nodes...)
		home := HomeOf(c.v, t)
		if home != nil && len(home.Shares) == 0 {
			ids = append(ids, home.Node)
		}
	}

	if nodes = storageNodes(c.v, ids); nodes != nil {
		return nodes
	}
	if isNew {
		return storageNodes(c.v, []string{cmp.Or(c.BackupManagers(client)...)})
	}

	for n := range c.v.Nodes.By("role", fsm.RoleBackupManager) {
		if n.WhyUnfit(&client.Placement.Managers) == "" {
			nodes = append(nodes, n)
		}
	}

	return nodes
}

// nearerPrimary returns a copy that is nearer to the readers than the primary and can take over now, "" if there
// is none. Only a shorter distance counts, so the role never goes back and forth.
func (c *Chooser) nearerPrimary(volume *fsm.Repository, stay []*fsm.Node) (storage string) {
	if len(stay) < 2 || stay[0].ID != volume.Primary() || len(volume.Moves) > 0 {
		return ""
	}

	near, best := c.readerSites(volume), stay[0]
	for _, n := range stay[1:] {
		if near.distance(n) < near.distance(best) && c.mayTakeOver(volume, n) {
			best, storage = n, n.ID
		}
	}

	return storage
}

func (c *Chooser) mayTakeOver(volume *fsm.Repository, n *fsm.Node) bool {
	one := c.v.CopyOn(volume, n.ID)
	isSteady := n.Ready(fsm.RoleStorage) && !n.IsUnreachable() && steadyAt(n) <= c.now

	return isSteady && one.AsOf != 0 && one.IsUpToDate() && one.Pruned == 0 && c.isSound(volume) &&
		c.jobUsing(volume) == nil && !c.crowdsStripes(volume, n)
}

// crowdsStripes reports whether a new primary would write two stripes, so that [Chooser.Stripes] would undo the
// change. That doesn't happen when the stripes leave a bucket, the first one ahead of the others.
func (c *Chooser) crowdsStripes(volume *fsm.Repository, n *fsm.Node) bool {
	whole, ok := c.v.Repositories.Get(cmp.Or(volume.Parent, volume.ID))
	if !ok || !whole.IsOpen(volume.ID) {
		return false
	}

	open := fsm.OpenVolumes(c.v.Tables, whole)
	leavesBucket := !c.isSameKind(n, volume) && (open[0].ID == volume.ID || c.isSameKind(n, open[0]))
	isWrittenThere := func(other *fsm.Repository) bool { return other.Primary() == n.ID || finalPrimary(other) == n.ID }

	return !leavesBucket && slices.ContainsFunc(open, isWrittenThere)
}
