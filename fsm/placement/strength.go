package placement

import (
	"fmt"
	"slices"
	"strings"

	"bcm/fsm"
)

// Weakening says how data of a repository on the storages to is less protected than on the storages
// from, such as "no locked copy like that on cloud". It returns "" if it isn't.
func Weakening(v *fsm.View, repository string, from, to []string) string {
	before, after := storageNodes(v, from), storageNodes(v, to)
	wanted := v.WantedCopies(repository)
	var losses []string

	if n := lostLock(v, before, after); n != nil {
		losses = append(losses, "no copy that is locked like that on "+n.Name)
	} else if hasBucket(before) && !hasBucket(after) {
		losses = append(losses, "no copy in a bucket")
	}

	if had := min(len(from), wanted); len(to) < had {
		losses = append(losses, fmt.Sprintf("only %d of %d copies", len(to), had))
	} else if had := min(countSites(before), wanted); countSites(after) < had {
		losses = append(losses, fmt.Sprintf("copies at only %d of %d sites", countSites(after), had))
	} else if had := min(countMachines(before), wanted); countMachines(after) < had {
		losses = append(losses, fmt.Sprintf("copies on only %d of %d machines", countMachines(after), had))
	}

	return strings.Join(losses, " and ")
}

// VolumeWeakening says how a further volume is less protected than an earlier one, "" if it isn't.
func VolumeWeakening(v *fsm.View, r, volume *fsm.Repository) string {
	for _, earlier := range fsm.AllVolumes(v.Tables, r) {
		if earlier.ID == volume.ID {
			break
		}
		if loss := Weakening(v, r.ID, earlier.Storages, volume.Storages); loss != "" {
			return loss
		}
	}

	return ""
}

func storageNodes(v *fsm.View, ids []string) (nodes []*fsm.Node) {
	for _, id := range ids {
		if n, ok := v.StorageNode(id); ok {
			nodes = append(nodes, n)
		}
	}

	return nodes
}

func countSites(nodes []*fsm.Node) int {
	sites := make(map[string]bool)
	for _, n := range nodes {
		sites[n.Site] = true
	}

	return len(sites)
}

// lostLock returns one of the storages before whose lock none of those after matches, or nil.
func lostLock(v *fsm.View, before, after []*fsm.Node) *fsm.Node {
	for _, n := range before {
		matches := func(other *fsm.Node) bool { return locksAsWell(v, other, n) }
		if lockOf(v, n).Mode != fsm.NoLock && !slices.ContainsFunc(after, matches) {
			return n
		}
	}

	return nil
}

// locksAsWell reports whether a storage locks its blobs at least as strictly and as long as another.
func locksAsWell(v *fsm.View, n, other *fsm.Node) bool {
	have, want := lockOf(v, n), lockOf(v, other)

	return (have.Mode == want.Mode || have.Mode == fsm.ComplianceLock) && have.Period >= want.Period
}

func lockOf(v *fsm.View, n *fsm.Node) fsm.BucketLocks {
	if b, ok := v.BucketOf(n.ID); ok {
		return b.Report.Locks
	}
	return fsm.BucketLocks{}
}

func hasBucket(nodes []*fsm.Node) bool { return slices.ContainsFunc(nodes, (*fsm.Node).InBucket) }

func addsSite(chosen []*fsm.Node, n *fsm.Node) bool {
	return !slices.ContainsFunc(chosen, func(other *fsm.Node) bool { return other.Site == n.Site })
}

// awaitsReturn reports whether an offline storage keeps its place although it was replaced, because the
// others are at fewer sites, on fewer machines or further from the readers. When it returns, its replacement leaves.
func (c *Chooser) awaitsReturn(r *fsm.Repository, n *fsm.Node, stay []*fsm.Node) bool {
	if n.Mode != fsm.Active || !c.offlineTooLong(n) {
		return false
	}

	return addsSite(stay, n) && countSites(stay) < len(stay) ||
		addsMachine(stay, n) && countMachines(stay) < len(stay) ||
		len(stay) > 1 && c.readerSites(r).gains(stay, n)
}
