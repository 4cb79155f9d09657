package volumes

import (
	"fmt"
	"strconv"
	"strings"

	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/grid"
)

const (
	// Since is the first version of the stored formats, and of the programs of nodes, with volumes.
	Since = 8
	// Max is the number of volumes that a repository may have, including the first.
	Max = 100
)

// idSeparator stands between the id of the parent and the number in the id of a volume.
const idSeparator = "-v"

// NewID returns the id for a volume that is added now. It begins with the id of the repository, so
// that a volume can be recognised by its namespace alone. It ends with the time, so that a restored
// state doesn't give out the id of a volume that it has forgotten.
func NewID(t *fsm.Tables, r *catalog.Repository, now fsm.Time) string {
	for number := now.Time().Unix(); ; number++ {
		if id := r.ID + idSeparator + strconv.FormatInt(number, 10); !t.Repositories.Has(id) {
			return id
		}
	}
}

// ParentID returns the id of the repository to which a namespace belongs as a further volume, "" if
// it doesn't have the form of [NewID].
func ParentID(namespace string) string {
	i := strings.LastIndex(namespace, idSeparator)
	if i < 0 {
		return ""
	}
	if _, err := strconv.ParseUint(namespace[i+len(idSeparator):], 10, 40); err != nil {
		return ""
	}

	return namespace[:i]
}

// Exist reports whether any repository has further volumes.
func Exist(t *fsm.Tables) bool {
	for range t.Repositories.Walk("extended", false, nil) {
		return true
	}
	return false
}

// Further returns the volumes of a repository after the first, the oldest first.
func Further(t *fsm.Tables, r *catalog.Repository) (all []*catalog.Repository) {
	for _, id := range r.Volumes {
		if volume, ok := t.Repositories.Get(id); ok {
			all = append(all, volume)
		}
	}

	return all
}

// All returns the repository itself, followed by its further volumes.
func All(t *fsm.Tables, r *catalog.Repository) []*catalog.Repository {
	return append([]*catalog.Repository{r}, Further(t, r)...)
}

// Newest returns the volume that gets the new data of a repository.
func Newest(t *fsm.Tables, r *catalog.Repository) *catalog.Repository {
	all := All(t, r)
	return all[len(all)-1]
}

// CheckWhole returns an error if a row is a further volume, for requests that need a whole
// repository.
func CheckWhole(t *fsm.Tables, r *catalog.Repository) error {
	parent, ok := t.Repositories.Get(r.Parent)
	if !ok {
		return nil
	}

	return fsm.Errorf(fsm.Invalid, "%s is only a volume of repository %s; name the repository instead",
		r.Name, parent.Name)
}

// CanUse reports whether the program of a node finds all data of the repository with an id.
func CanUse(t *fsm.Tables, n *grid.Node, repository string) bool {
	if n.Understands >= Since {
		return true
	}

	r, ok := t.Repositories.Get(repository)
	return !ok || len(r.Volumes) == 0
}

// UpdateAdvice says that a node is too old for volumes.
func UpdateAdvice(n *grid.Node) string {
	return fmt.Sprintf("node %s runs version %s, which can't use repositories with several volumes; update it first",
		n.Name, n.Version)
}

// CheckExtensible returns an error if a repository can't get a further volume on any storage.
func CheckExtensible(t *fsm.Tables, r *catalog.Repository) error {
	if err := CheckWhole(t, r); err != nil {
		return err
	}
	if !r.HasData || len(r.Storages) == 0 {
		return fsm.Errorf(fsm.Conflict, "repository %s is empty, so there is nothing to continue; "+
			"choose its first storage with bcm client update --storage-label", r.Name)
	}
	if len(r.Volumes)+1 >= Max {
		return fsm.Errorf(fsm.Conflict, "repository %s has %d volumes, the most that are possible", r.Name, Max)
	}
	if n := outdatedNode(t, r); n != nil {
		return fsm.Errorf(fsm.Conflict, "%s", UpdateAdvice(n))
	}

	return nil
}

// outdatedNode returns a node that may work on a repository now, but couldn't once it has volumes.
func outdatedNode(t *fsm.Tables, r *catalog.Repository) *grid.Node {
	for n := range t.Nodes.By("role", grid.RoleBackupManager) {
		if n.Understands < Since {
			return n
		}
	}

	if client := t.EnrolledClient(r.ID); client != nil {
		n, ok := t.Nodes.Get(client.Node)
		if ok && n.Understands < Since {
			return n
		}
	}

	return nil
}
