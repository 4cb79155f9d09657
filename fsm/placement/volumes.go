package placement

import (
	"slices"

	"bcm/fsm"
)

// VolumeStorages chooses the storages of an additional volume, the primary first. It returns none if
// the volume is lost and no storage can take its place.
func (c *Chooser) VolumeStorages(volume *fsm.Repository) []string {
	source, refilling := c.v.StorageNode(fsm.RefillSource(c.v.Tables, volume))
	if refilling && !c.offlineTooLong(source) && c.v.Nodes.Has(volume.Primary()) {
		return volume.Storages // the source may have the only copy of some data
	}

	return c.Storages(volume)
}

// AutomaticVolume chooses the storages for a volume that the cluster adds automatically. The error says why
// it can't. The new volume is never less protected than the current one.
func (c *Chooser) AutomaticVolume(r *fsm.Repository) ([]string, error) {
	t := c.v.Tables
	if r.NoAutoExtend || t.Maintenance().NoAutoExtend {
		return nil, fsm.Errorf(fsm.Conflict, "automatic extension is switched off")
	}
	if r.Quota > 0 && fsm.SizeOfVolumes(t, r) >= r.Quota {
		return nil, fsm.Errorf(fsm.Conflict, "the quota of repository %s is used up", r.Ref())
	}
	if err := fsm.CheckExtensible(t, r); err != nil {
		return nil, err
	}

	storages := c.storagesWithRoom(r, anyStorage)
	if len(storages) == 0 {
		return nil, fsm.Errorf(fsm.Conflict, "too few suitable storages have room for repository %s", r.Ref())
	}
	if loss := Weakening(c.v, r.ID, fsm.NewestVolume(t, r).Storages, storages); loss != "" {
		return nil, fsm.Errorf(fsm.Conflict,
			"too few suitable storages have room for repository %s: a new volume would have %s", r.Ref(), loss)
	}

	return storages, nil
}

// WeakerVolume says how the best volume that a repository could get now would be less protected than its
// current one. It returns "" if it wouldn't, or if the repository isn't extended automatically anyway.
func (c *Chooser) WeakerVolume(r *fsm.Repository) string {
	t := c.v.Tables
	if r.NoAutoExtend || t.Maintenance().NoAutoExtend || fsm.CheckExtensible(t, r) != nil {
		return ""
	}

	storages := c.storagesWithRoom(r, anyStorage)
	if len(storages) == 0 {
		return ""
	}

	return Weakening(c.v, r.ID, fsm.NewestVolume(t, r).Storages, storages)
}

// CheckVolumeRequest returns an error if the repository of a backup has a full volume and won't
// continue on another storage. The backup then knows at once that it need not wait.
func CheckVolumeRequest(v *fsm.View, backup, full string) error {
	b, ok := v.Backups.Get(backup)
	if !ok {
		return nil
	}

	r, ok := v.Repositories.Get(b.Repository)
	if !ok || !r.IsOpen(full) {
		return nil
	}

	c := New(v, v.At.Time())
	c.refusedVolume = full
	_, err := c.AutomaticVolume(r)

	return err
}

// PlannedVolume returns the storages for a volume that a user adds. primary is the id or name of
// the storage to write to, "" for any other one than now. Copies that find no storage with room are
// left to the plan.
func (c *Chooser) PlannedVolume(r *fsm.Repository, primary string) ([]string, error) {
	if err := fsm.CheckExtensible(c.v.Tables, r); err != nil {
		return nil, err
	}

	if primary == "" {
		storages := c.storagesWithRoom(r, func(n *fsm.Node) bool { return !fsm.WritesTo(c.v.Tables, r, n.ID) })
		if len(storages) == 0 {
			return nil, fsm.Errorf(fsm.Conflict,
				"no other suitable storage has room for repository %s; add one, or name the storage", r.Ref())
		}

		return storages, nil
	}

	n, ok := c.v.Nodes.Find(primary)
	if !ok || !n.Has(fsm.RoleStorage) {
		return nil, fsm.UnknownField("storage", "storage", primary)
	}
	if why := n.WhyUnready(fsm.RoleStorage); why != "" {
		return nil, fsm.Errorf(fsm.Conflict, "storage %s can't take a new volume: %s", n.Ref(), why)
	}

	return c.withCopies(r, c.roomRequirements(r), n), nil
}

func anyStorage(*fsm.Node) bool { return true }

// storagesWithRoom chooses the storages for a new volume, whose primary must be an allowed one. As the
// primary, it prefers the site to which backups are written now, unless that is far from the readers.
func (c *Chooser) storagesWithRoom(r *fsm.Repository, allowed func(*fsm.Node) bool) []string {
	w := wish{key: c.nextVolume(r), near: c.readerSites(r), sources: c.sources(r)}
	current, known := c.v.Nodes.Get(fsm.NewestVolume(c.v.Tables, r).Primary())
	if known && (len(w.near) == 0 || w.near.has(current)) {
		w.near = nearSites{current.Site: true}
	}

	req := c.roomRequirements(r)
	first := req
	first.accepts = func(n *fsm.Node) bool { return allowed(n) && req.accepts(n) }
	if req.copies > 1 {
		first.locks = nil // a secondary copy keeps the lock
	}

	if primary := c.bestStorage(w, &first); primary != nil {
		return c.withCopies(r, req, primary)
	}

	return nil
}

// withCopies returns the primary storage of a new volume, followed by storages for its copies.
func (c *Chooser) withCopies(r *fsm.Repository, req requirements, primary *fsm.Node) []string {
	copies := c.pickStorages(wish{key: c.nextVolume(r), taken: []*fsm.Node{primary}}, req, req.copies-1)

	return append([]string{primary.ID}, copies...)
}

// roomRequirements returns the requirements for the storages of a new volume.
func (c *Chooser) roomRequirements(r *fsm.Repository) requirements {
	var refusing []string
	for _, volume := range fsm.AllVolumes(c.v.Tables, r) {
		if volume.ID == c.refusedVolume || fsm.WasRefused(volume, c.now) {
			refusing = append(refusing, volume.Primary())
		}
	}

	req := requirementsOf(c.v, r.ID)
	req.locks = storageNodes(c.v, fsm.NewestVolume(c.v.Tables, r).Storages)
	req.accepts = func(n *fsm.Node) bool {
		return fsm.VolumeHasRoom(n) && !slices.Contains(refusing, n.ID) &&
			(!isMeasured(n) || float64(c.incomingBytes(n.ID)) <= fsm.RoomForVolumes(n))
	}

	return req
}

// VolumeWait returns why a run can't use the additional volumes of a repository now, or the zero value
// if it can.
func VolumeWait(v *fsm.View, repository string, use fsm.VolumeUse) Wait {
	r, ok := v.Repositories.Get(repository)
	if !ok || use == fsm.VolumesUnused {
		return Wait{}
	}

	for _, volume := range fsm.FurtherVolumes(v.Tables, r) {
		what := "volume " + volume.Name
		sources := fsm.VolumeSources(v.Tables, volume, use, "")
		if len(sources) == 0 && v.AwaitsReplacement(volume.Primary()) {
			return bucketWait(v, volume.Primary(), what)
		}
		if len(sources) == 0 && v.Nodes.Has(volume.Primary()) {
			return waitf("%s has not got all data of %s back yet", v.NodeName(volume.Primary()), what)
		}
		if w := WhyUnreadable(v, what, sources); w.Text != "" {
			return w
		}

		w := sickWait(v, sources[0])
		if w.Text != "" && use == fsm.VolumesChanged {
			return w
		}
	}

	return Wait{}
}

// JobVolumeWait is like [VolumeWait], for a job. It also returns the waits that keep a prune from deleting
// needed data.
func JobVolumeWait(v *fsm.View, j *fsm.Job) Wait {
	if r, ok := v.Repositories.Get(j.Repository); ok {
		if w := pruneWait(v, j, r); w.Text != "" {
			return w
		}
	}

	return VolumeWait(v, j.Repository, fsm.VolumeUseOf(j))
}
