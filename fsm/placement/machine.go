package placement

import (
	"cmp"
	"slices"

	"bcm/fsm"
)

// SameMachine reports whether the disks of two nodes are lost together. A bucket is not on its node's machine.
func SameMachine(a, b *fsm.Node) bool { return kinship(a, b) > 0 }

// kinship counts the signs that two nodes share a machine: their address, which is all that older agents tell, their
// system, and their kernel. If all storages claim one system, as clones do, their addresses still keep copies apart.
func kinship(a, b *fsm.Node) int {
	x, y := a.PresentMachine(), b.PresentMachine()
	knowsHardware := x.Hardware != "" && y.Hardware != ""
	if a.InBucket() || b.InBucket() || knowsHardware && x.Hardware != y.Hardware {
		return 0
	}

	host, _ := fsm.SplitPort(a.Addresses.Storage)
	otherHost, _ := fsm.SplitPort(b.Addresses.Storage)
	inContainer := x.ID == "" || y.ID == "" || x.Container || y.Container

	return oneIf(host != "" && host == otherHost) +
		oneIf(x.IsInstallationOf(y) || knowsHardware && inContainer) +
		oneIf(x.Boot != "" && x.Boot == y.Boot)
}

// sources returns the nodes on whose machines the data of a volume lies, if the volume has only one copy. Further
// copies keep away from the first, and thus from these too.
func (c *Chooser) sources(volume *fsm.Repository) []*fsm.Node {
	id := cmp.Or(volume.Parent, volume.ID)
	if c.v.WantedCopies(id) > 1 {
		return nil
	}

	var ids []string
	for client := range c.v.Clients.By("repository", id) {
		own := localReaders(c.v, client)
		if len(own) == 0 && !volume.HasData { // its first backup will settle there
			own = []string{cmp.Or(c.BackupManagers(client)...)}
		}

		ids = append(ids, own...)
	}

	return storageNodes(c.v, ids)
}

// localReaders returns the ids of the nodes that are known to read a client from their own disks.
func localReaders(v *fsm.View, client *fsm.Client) (ids []string) {
	if client.Node != "" {
		return []string{client.Node}
	}

	for t := range v.Tasks.By("client", client.ID) {
		home := HomeOf(v, t)

		switch {
		case len(t.Shares()) > 0:
		case home != nil:
			ids = append(ids, home.Node)
		case len(t.Nodes) == 1:
			ids = append(ids, t.Nodes[0])
		}
	}

	return ids
}

// closestKinship returns the greatest [kinship] of some storages with some other nodes.
func closestKinship(others []*fsm.Node, storages ...*fsm.Node) (closest int) {
	for _, other := range others {
		for _, n := range storages {
			closest = max(closest, kinship(other, n))
		}
	}

	return closest
}

func addsMachine(chosen []*fsm.Node, n *fsm.Node) bool { return closestKinship(chosen, n) == 0 }

func countMachines(nodes []*fsm.Node) (count int) {
	for i, n := range nodes {
		count += oneIf(addsMachine(nodes[:i], n))
	}
	return count
}

func without(nodes []*fsm.Node, omitted ...*fsm.Node) []*fsm.Node {
	return slices.DeleteFunc(slices.Clone(nodes), func(n *fsm.Node) bool { return slices.Contains(omitted, n) })
}

// keepsMachines reports whether the copies on some storages stay as far apart when one of them moves.
func keepsMachines(v *fsm.View, storages []string, from, to *fsm.Node) bool {
	others := without(storageNodes(v, storages), from, to)
	return closestKinship(others, to) <= closestKinship(others, from)
}

// SharedMachine returns two storages of a volume on one machine. It returns nil if the volume has enough
// machines, including those that are getting a copy.
func SharedMachine(v *fsm.View, volume *fsm.Repository) (a, b *fsm.Node) {
	nodes := storageNodes(v, volume.Storages)
	for i, n := range nodes {
		for _, other := range nodes[:i] {
			if SameMachine(other, n) && countMachines(nodes) < v.WantedCopies(volume.ID) {
				return other, n
			}
		}
	}

	return nil, nil
}
