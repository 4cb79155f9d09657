package placement

import (
	"slices"
	"time"

	"bcm/fsm"
)

// fit says how well a storage can take a further copy.
type fit int

const (
	roomy    fit = iota // the storage stays within 80 %, or the copy is small for it
	tight               // it is chosen only if no roomy storage is on as many machines
	tooSmall            // it would be nearly full
)

const (
	// smallShare is the share of its free space that even a well filled storage can spare.
	smallShare = 0.1
	// keptShare is the share of a storage that a new copy leaves free; see [fsm.Node.NearlyFull].
	keptShare = 0.05
	// roomRecheck is how often choices are repeated while room is short. Free space changes with every report.
	roomRecheck = time.Minute
)

// lackingBytes returns how much a storage has yet to fetch for a whole copy of a volume.
func lackingBytes(v *fsm.View, volume *fsm.Repository, storage string) int64 {
	if !volume.HasData || len(volume.Storages) == 0 || storage == volume.Primary() {
		return 0
	}

	size := v.UsageOf(volume.ID, volume.Primary()).Bytes
	if size == 0 {
		size = fsm.VolumeSize(v.Tables, volume)
	}

	// A present copy can wait until its deleted blobs make room. A new one would fill the disk for that long.
	usage := v.UsageOf(volume.ID, storage)
	if slices.Contains(volume.Storages, storage) {
		return max(size-usage.Used(), 0)
	}

	return max(size-usage.Bytes, 0)
}

// lacksRoom reports whether a storage can't finish its copy of a volume. Reports of sizes lag behind those of free
// space, so copying must have failed first, unless the whole storage is too small.
func lacksRoom(v *fsm.View, volume *fsm.Repository, n *fsm.Node) bool {
	lacking := lackingBytes(v, volume, n.ID)
	return lacking > n.Capacity.Free && isMeasured(n) && !v.HasCompleteCopy(volume, n.ID) &&
		(v.CopyOn(volume, n.ID).Failures > 0 || float64(lacking) > sizeOf(n))
}

func isMeasured(n *fsm.Node) bool { return n.Capacity.Total > 0 && n.Capacity != fsm.PendingBucket }

// incomingBytes returns how much is on its way to a storage, including the choices so far.
func (c *Chooser) incomingBytes(storage string) int64 {
	sum, ok := c.incoming[storage]
	if !ok {
		for volume := range c.v.Repositories.By("storage", storage) {
			sum += lackingBytes(c.v, volume, storage)
		}
		c.incoming[storage] = sum
	}

	return sum
}

// fitOf returns how well a volume fits on a storage that is new to it. A nil volume has no data yet.
func (c *Chooser) fitOf(volume *fsm.Repository, n *fsm.Node) fit {
	if volume == nil {
		return roomy
	}

	lacking := lackingBytes(c.v, volume, n.ID)
	if lacking == 0 {
		return roomy
	}

	need, free := float64(lacking+c.incomingBytes(n.ID)), float64(n.Capacity.Free)
	switch {
	case !isMeasured(n):
		return tight
	case need <= max(fsm.RoomForVolumes(n), smallShare*free):
		return roomy
	case need <= free-keptShare*float64(n.Capacity.Total):
		return tight
	}

	return tooSmall
}

// accommodates reports whether a volume fits on a storage at least so well. If not, it asks for a recheck.
func (c *Chooser) accommodates(volume *fsm.Repository, n *fsm.Node, worst fit) bool {
	fits := c.fitOf(volume, n) <= worst
	c.shortOfRoom = c.shortOfRoom || !fits
	return fits
}

// NextRecheck returns when to repeat the choices so far because room was short, zero if it wasn't.
func (c *Chooser) NextRecheck() time.Time {
	if !c.shortOfRoom {
		return time.Time{}
	}
	return c.now.Time().Truncate(roomRecheck).Add(roomRecheck)
}

// RoomForSuccessor returns how many storages could get a new repository for the same clients, and their spare bytes.
func RoomForSuccessor(v *fsm.View, r *fsm.Repository) (room int64, storages int) {
	const unlimited = 1 << 52

	clients := slices.Collect(v.Clients.By("repository", r.ID))
	for n := range v.Nodes.By("role", fsm.RoleStorage) {
		spare := n.Capacity.Free - int64(keptShare*float64(n.Capacity.Total))
		if n.InBucket() && n.Capacity.Total == 0 {
			spare = unlimited
		}

		excludes := func(c *fsm.Client) bool { return n.WhyUnfit(&c.Placement.Storages) != "" }
		if spare > 0 && n.Ready(fsm.RoleStorage) && n.TakesData() && !slices.ContainsFunc(clients, excludes) {
			room, storages = room+spare, storages+1
		}
	}

	return room, storages
}
