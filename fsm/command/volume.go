package command

import (
	"cmp"
	"fmt"
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// ExtendRepository adds a volume to a repository. New data goes there from now on, also that of
// running backups.
type ExtendRepository struct {
	ID       string   `cbor:"id"`
	IfIndex  uint64   `cbor:"if_index,omitempty"`
	Storages []string `cbor:"storages"`         // ids, the primary first
	Volume   string   `cbor:"volume,omitempty"` // id of a volume that a restored state has forgotten
	Reason   string   `cbor:"reason,omitempty"` // for the audit trail
}

// Apply refuses storages that the clients of the repository may not use.
func (c *ExtendRepository) Apply(tx *fsm.Tx) (string, error) {
	r, err := fsm.FindEditable(tx, tx.Repositories, "repository", c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}
	if err := tx.CheckAccess(tx.GuardsOfAllData(r.ID)...); err != nil {
		return "", err
	}
	if err := fsm.CheckExtensible(tx.Tables, r); err != nil {
		return "", err
	}
	if err := checkVolumeStorages(tx.Tables, r, c.Storages); err != nil {
		return "", err
	}

	if c.Volume != "" && fsm.VolumeParentID(c.Volume) != r.ID {
		return "", fsm.InvalidField("volume", "%q is not the id of a volume of repository %s", c.Volume, r.Ref())
	}
	if tx.Repositories.Has(c.Volume) {
		return "", fsm.Errorf(fsm.Conflict, "repository %s has volume %s already", r.Ref(), c.Volume)
	}

	tx.SetObject(fsm.RepositorySchema.Name, r.ID, r.Name)
	id := cmp.Or(c.Volume, fsm.NewVolumeID(tx.Tables, r, tx.At))
	addVolume(tx, r, id, c.Storages)
	if len(r.Stripes) > 0 {
		setStripes(tx, r.ID, append(slices.Clone(r.Stripes), id))
	}
	if c.Volume != "" {
		markVolumeLost(tx, r.ID) // only a verification shows whether the storage has its data
	}

	tx.Detail = fmt.Sprintf("volume %d on %s", len(r.Volumes)+2, nodeNames(tx.Tables, c.Storages))
	if c.Reason != "" {
		tx.Detail += ", because " + c.Reason
	}

	return r.ID, nil
}

// checkVolumeStorages returns an error unless the storages may have a new volume of a repository.
func checkVolumeStorages(t *fsm.Tables, r *fsm.Repository, storages []string) error {
	if len(storages) == 0 || len(table.SortedSet(storages)) != len(storages) {
		return fsm.InvalidField("storage", "a volume needs one or more different storages")
	}

	for _, id := range storages {
		n, ok := t.Nodes.Get(id)
		if !ok || !n.Has(fsm.RoleStorage) {
			return fsm.UnknownField("storage", "storage", t.NodeName(id))
		}
		if n.IsRemovable() {
			return fsm.InvalidField("storage", "%s can't have a volume: %s", n.Ref(), fsm.WhyRemovable)
		}

		for client := range t.Clients.By("repository", r.ID) {
			if why := n.WhyUnfit(&client.Placement.Storages); why != "" {
				return fsm.InvalidField("storage", "client %s may not use %s: %s", client.Ref(), n.Ref(), why)
			}
		}
	}

	return nil
}

// addVolume makes a namespace the newest volume of a repository.
func addVolume(tx *fsm.Tx, r *fsm.Repository, id string, storages []string) {
	volume := &fsm.Repository{
		ID:       id,
		Name:     volumeName(tx, r.Name, id, len(r.Volumes)+2),
		Quota:    r.Quota,
		Storages: storages,
		HasData:  true,
		Parent:   r.ID,
	}

	fsm.Put(tx, tx.Repositories, volume)
	resetCopies(tx, volume)
	changeRepository(tx, r.ID, func(r *fsm.Repository) { r.Volumes = append(slices.Clone(r.Volumes), id) })
}

// volumeName returns a free name for a volume, such as web-1.vol2.
func volumeName(tx *fsm.Tx, repository, id string, number int) string {
	suffix := fmt.Sprint(".vol", number)
	name := fsm.Truncate(repository, fsm.MaxName-len(suffix)) + suffix
	if fsm.CheckNameFree(tx.Repositories, "repository", id, name) != nil {
		return id
	}

	return name
}

// updateVolumes passes the name and the quota of a repository on to its additional volumes.
func updateVolumes(tx *fsm.Tx, r *fsm.Repository) {
	for i, id := range r.Volumes {
		changeRepository(tx, id, func(volume *fsm.Repository) {
			volume.Name, volume.Quota = volumeName(tx, r.Name, id, i+2), r.Quota
		})
	}
}

// rediscoverVolume adds a volume again that a storage reports, but that a restored state doesn't
// know. Without it, the repository would lack the data that was stored there.
func rediscoverVolume(tx *fsm.Tx, storage string, report fsm.UsageReport) {
	mayBeOlder := tx.Epoch() > 0 || tx.FoundRepositories.Has(fsm.VolumeParentID(report.Repository))
	if tx.ReplaysBefore(8) || !mayBeOlder || tx.Repositories.Has(report.Repository) {
		return
	}

	r, ok := tx.Repositories.Get(fsm.VolumeParentID(report.Repository))
	extensible := ok && r.HasData && r.Parent == "" && len(r.Volumes)+1 < fsm.MaxVolumes
	if extensible && !report.Empty() {
		addVolume(tx, r, report.Repository, []string{storage})
	}
}

// markVolumeLost records that an additional volume of a repository may have lost data.
func markVolumeLost(tx *fsm.Tx, repository string) {
	changeRepository(tx, repository, func(r *fsm.Repository) { r.VolumeLostAt = tx.At })
}

// markVolumesChanged is like [markChanged] for the additional volumes of a repository. It skips
// those that have got no data since the given time.
func markVolumesChanged(tx *fsm.Tx, repository string, since table.Time) {
	r, ok := tx.Repositories.Get(repository)
	if !ok {
		return
	}

	wasNewest := true // older agents know no stripes
	for _, volume := range slices.Backward(fsm.FurtherVolumes(tx.Tables, r)) {
		if wasNewest || r.IsOpen(volume.ID) || r.StripedAt >= since {
			markChanged(tx, volume.ID)
		}
		wasNewest = wasNewest && volume.CreatedAt >= since
	}
}

// markVolumesOfBackup marks the volumes as changed to which a backup's ended attempt may have written. Even a
// failed attempt may have stored packs that a later backup reuses, when their volume no longer gets new data.
// The backup may itself reuse packs of backups that still run, so their volumes are marked too.
func markVolumesOfBackup(tx *fsm.Tx, b *fsm.Backup) {
	since := b.CreatedAt
	for running := range tx.Backups.By("written", b.Repository) {
		since = min(since, running.CreatedAt)
	}

	markVolumesChanged(tx, b.Repository, since)
}

// PlaceVolume sets the storages of an additional volume or of a former repository, as [PutAssignment]
// does for the present repository of a client.
type PlaceVolume struct {
	ID       string   `cbor:"id"`
	From     uint64   `cbor:"from"` // index of the volume that the plan saw
	Storages []string `cbor:"storages"`
	// RefillFrom is one of the storages. It may have data that the primary lacks and has to fetch.
	RefillFrom string `cbor:"refill_from,omitempty"`
}

// Apply refuses to replace a lost primary while a run changes the repository: the run would go on
// there, and miss what it had stored.
func (c *PlaceVolume) Apply(tx *fsm.Tx) (string, error) {
	volume, ok := tx.Repositories.Get(c.ID)
	if !ok || volume.Parent == "" && (tx.ReplaysBefore(9) || tx.CountWriters(c.ID) > 0) {
		return "", fsm.MissingObject("volume", c.ID)
	}
	if volume.Index != c.From {
		return "", fsm.Errorf(fsm.Conflict, "volume %s has changed", volume.Ref())
	}
	if len(c.Storages) == 0 {
		return "", fsm.InvalidField("storages", "a volume needs a storage")
	}

	for _, id := range c.Storages {
		if _, ok := tx.StorageNode(id); !ok {
			return "", fsm.MissingObject("node", id)
		}
	}

	if err := checkMove(tx, volume, c.Storages); err != nil {
		return "", err
	}
	if len(volume.Storages) > 0 && c.Storages[0] != volume.Primary() && tx.IsBeingChanged(volume) {
		return "", fsm.Errorf(fsm.Conflict, "a run uses volume %s", volume.Ref())
	}

	tx.SetObject(fsm.RepositorySchema.Name, volume.ID, volume.Name)
	setStorages(tx, volume, c.Storages)
	if c.RefillFrom != "" {
		changeRepositoryCopy(tx, volume.ID, c.Storages[0], func(primary *fsm.RepositoryCopy) {
			primary.RefillFrom, primary.ChangedAt = c.RefillFrom, tx.At
		})
	}

	tx.Detail = "storages " + nodeNames(tx.Tables, c.Storages)
	return volume.ID, nil
}

// RequestVolume reports that a storage has refused data of a running backup as full. The leader's
// plan then adds a volume. If the plan couldn't add one, the request is refused before it gets into the log.
type RequestVolume struct {
	Backup string `cbor:"backup"`
	Full   string `cbor:"full"` // id of the volume, or of the repository for its first one
}

// Apply has no effect if the volume is no longer open.
func (c *RequestVolume) Apply(tx *fsm.Tx) (string, error) {
	b, ok := tx.Backups.Get(c.Backup)
	if !ok || !b.Status.Live() || !worksOn(tx, b) {
		return "", fsm.Errorf(fsm.Conflict, "backup %s does not run on this node", c.Backup)
	}

	r, ok := tx.Repositories.Get(b.Repository)
	if ok && r.IsOpen(c.Full) {
		changeRepository(tx, c.Full, func(volume *fsm.Repository) { volume.FullAt = tx.At })
	}

	return b.Repository, nil
}

// worksOn reports whether the author is the node of a backup, or one of its readers.
func worksOn(tx *fsm.Tx, b *fsm.Backup) bool {
	d, divided := tx.Divisions.Get(b.ID)

	return b.Node == tx.AuthorNode() || divided && d.Open && d.Reader(tx.AuthorNode()) != nil
}
