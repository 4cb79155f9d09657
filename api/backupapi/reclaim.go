package backupapi

import (
	"slices"

	"bcm/api/health"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// ReclaimInput selects the old copies to delete on a storage.
type ReclaimInput struct {
	// Id or name; defaults to all whose old copies are kept
	Repository string `json:"repository,omitempty"`
}

// Reclaimed lists the old copies that were marked for deletion.
type Reclaimed struct {
	// Names of the repositories whose old copies were released
	Repositories []string `json:"repositories"`
}

// ReclaimNode marks the old copies on a storage for deletion: those of one repository, or all
// that the user may see.
func ReclaimNode(c *rest.Call, in *ReclaimInput) (Reclaimed, error) {
	n, err := rest.Find(c.View.Nodes, "node", c.PathParam("node"))
	if err != nil {
		return Reclaimed{}, err
	}

	chosen := rest.Visible(c, c.View.Repositories, health.KeptRepositories(c.View, n.ID))
	if in.Repository != "" {
		f, found := c.View.FoundRepositories.Get(in.Repository)
		if found && isListed(c, f) {
			return Reclaimed{}, fsm.Errorf(fsm.Conflict, "%s is an unknown repository, not an old copy; "+
				"to delete it on all storages: bcm storage repository remove %[1]s", f.ID)
		}

		r, ok := c.View.Repositories.Find(in.Repository)
		if !ok || !c.Sees(r) {
			return Reclaimed{}, rest.Unknown("repository", "repository", in.Repository)
		}

		chosen = volumesToReclaim(c.View, r, n.ID)
	}

	out := Reclaimed{Repositories: []string{}}
	cmd := &command.ReclaimCopies{Storage: n.ID}
	for _, r := range chosen {
		out.Repositories = append(out.Repositories, r.Name)
		cmd.Repositories = append(cmd.Repositories, r.ID)
	}

	if len(chosen) > 0 {
		_, err = c.Apply(cmd)
	}

	return out, err
}

// volumesToReclaim returns the volumes of a repository that have an old copy on a storage. If there
// are none, it returns the repository, so that the command is refused with its name.
func volumesToReclaim(v *fsm.View, r *fsm.Repository, storage string) []*fsm.Repository {
	old := slices.DeleteFunc(fsm.AllVolumes(v.Tables, r), func(volume *fsm.Repository) bool {
		return !v.UsageOf(volume.ID, storage).Old
	})
	if len(old) == 0 {
		return []*fsm.Repository{r}
	}

	return old
}
