package backupapi

import (
	"iter"

	"bcm/api/listing"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/placement"
)

// ExtendInput says where a repository continues.
type ExtendInput struct {
	// Id or name of the storage for the new volume; defaults to another suitable one with room
	Storage string `json:"storage,omitempty"`

	// Id of a volume that the cluster has forgotten in a restore of its state, to add it again
	Volume string `json:"volume,omitempty"`
}

func extendRepository(c *rest.Call, in *ExtendInput) (Repository, error) {
	id, index, err := rest.ChangeTarget(c, c.View.Repositories, "repository", repositoryID)
	if err != nil {
		return Repository{}, err
	}

	r, err := rest.FindVisible(c, c.View.Repositories, "repository")
	if err != nil {
		return Repository{}, err
	}

	storages, err := storagesOfVolume(c, r, in)
	if err != nil && !c.IsRepeated() {
		return Repository{}, err
	}

	r, err = rest.ApplyAndGet(c, &command.ExtendRepository{
		ID:       id,
		IfIndex:  index,
		Storages: storages,
		Volume:   in.Volume,
	}, "repository", repositoryTable)
	if err != nil {
		return Repository{}, err
	}

	return ShowRepository(c, r), nil
}

// storagesOfVolume chooses the storages of the volume that a request adds.
func storagesOfVolume(c *rest.Call, r *fsm.Repository, in *ExtendInput) ([]string, error) {
	if in.Volume != "" && in.Storage == "" {
		return nil, rest.Invalid("storage", "name the storage that has the volume, or any if it is lost")
	}

	_, known := c.View.Nodes.Find(in.Storage)
	if in.Storage != "" && !known {
		return nil, rest.Unknown("storage", "storage", in.Storage)
	}

	storages, err := placement.New(c.View, c.Now()).PlannedVolume(r, in.Storage)
	if err != nil {
		return nil, err
	}
	if in.Volume == "" && fsm.WritesTo(c.View.Tables, r, storages[0]) {
		return nil, fsm.Errorf(fsm.Conflict, "the new data of repository %s goes to %s already",
			r.Ref(), c.View.NodeName(storages[0]))
	}

	return storages, nil
}

// withoutVolumes keeps further volumes out of the list of repositories, unless it shows what a
// storage has. A condition makes a list read every row, so there is none without need.
func withoutVolumes(c *rest.Call) ([]listing.Condition[fsm.Repository], error) {
	if c.Query.Has("node") || !fsm.VolumesExist(c.View.Tables) {
		return nil, nil
	}

	isWhole := func(r *fsm.Repository, _ string) bool { return r.Parent == "" }
	return listing.FixedCondition(listing.Filter[fsm.Repository]{Has: isWhole}, ""), nil
}

// changedRepositories returns the repositories that have changed after an index, without further
// volumes.
func changedRepositories(v *fsm.View, index uint64) iter.Seq[*fsm.Repository] {
	return func(yield func(*fsm.Repository) bool) {
		for r := range v.Repositories.Since(index) {
			if r.Parent == "" && !yield(r) {
				return
			}
		}
	}
}
