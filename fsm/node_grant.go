package fsm

import (
	"cmp"
	"slices"
	"strings"
)

// Permission is what a grant allows in a namespace.
type Permission string

// The permissions. None includes another one. Write allows adding blobs, but not
// overwriting or deleting them.
const (
	MayRead   Permission = "read"
	MayWrite  Permission = "write"
	MayDelete Permission = "delete"
)

// Grant allows one node to use one namespace of a storage node.
type Grant struct {
	Peer      string       `cbor:"peer"`
	Namespace string       `cbor:"namespace"`
	May       []Permission `cbor:"may"`
	Quota     int64        `cbor:"quota,omitempty"` // of the namespace, in bytes; 0 means no limit
	Fence     Fence        `cbor:"fence"`           // of the oldest order that the node still has in the namespace
}

// grantee is the node and the namespace of a grant.
type grantee struct{ peer, namespace string }

// AnyNamespace in a grant stands for all namespaces of a storage.
const AnyNamespace = "*"

// anyNamespaceSince is the version from which on the program of a storage understands
// [AnyNamespace].
const anyNamespaceSince = 2

// grants returns who may do what on a storage node. A node may use a repository of the
// storage while it works on a run that needs it. Managers may read all of them, to browse
// backups. Only the holder of a repository's lease may delete.
func (v *View) grants(storage *Node) []Grant {
	given := make(map[grantee]*Grant)
	give := func(peer, namespace string, fence Fence, may ...Permission) {
		key := grantee{peer, namespace}
		g := given[key]
		if g == nil {
			g = &Grant{Peer: peer, Namespace: namespace, Fence: fence}
			given[key] = g
		}
		g.May = sorted(append(g.May, may...))
		if fence.Less(g.Fence) {
			g.Fence = fence
		}
	}
	// A storage may have a hundred thousand repositories. They get grants of their own only
	// when the program of the storage is too old for a grant for all, or when it has to
	// know their quota.
	named := "storage"
	if storage.Understands >= anyNamespaceSince {
		named = "limited"
	}
	for m := range v.Nodes.By("role", RoleManager) {
		if storage.Understands >= anyNamespaceSince {
			give(m.ID, AnyNamespace, Fence{}, MayRead)
		}
		for r := range v.Repositories.By(named, storage.ID) {
			give(m.ID, r.ID, Fence{}, MayRead)
		}
	}
	if v.StateCopies().Key != nil {
		for m := range v.Nodes.By("role", RoleManager) { // the leader copies the state
			give(m.ID, StateNamespace, Fence{}, MayRead, MayWrite, MayDelete)
		}
	}
	for b := range v.Backups.By("writing", storage.ID) {
		give(b.Node, b.Repository, b.Fence, MayRead, MayWrite)
	}
	for _, j := range v.Jobs.Walk("active", false, nil) {
		if v.readsFrom(j, storage.ID) {
			give(j.Node, j.Repository, j.Fence, jobRules[j.Kind].may...)
		}
	}
	return v.sortedGrants(given)
}

// sameGrants reports whether nothing that the grants of a storage depend on has changed
// since an older view. It returns false when in doubt.
func (v *View) sameGrants(old *View, storage *Node) bool {
	touching := func(view *View, j *Job) bool { return j != nil && j.Status.Live() && view.readsFrom(j, storage.ID) }
	return unchanged(old.Backups, v.Backups, func(was, is *Backup) bool {
		writes := func(b *Backup) bool { return b != nil && b.Status.Live() && slices.Contains(b.Storages, storage.ID) }
		return writes(was) == writes(is) && (was == nil || is == nil || was.Fence == is.Fence)
	}) && unchanged(old.Jobs, v.Jobs, func(was, is *Job) bool {
		return touching(old, was) == touching(v, is) && (was == nil || is == nil || was.Fence == is.Fence)
	}) && unchanged(old.Repositories, v.Repositories, func(was, is *Repository) bool {
		has := func(r *Repository) bool { return r != nil && slices.Contains(r.Storages, storage.ID) }
		switch {
		case !has(was) && !has(is):
			return true
		case storage.Understands >= anyNamespaceSince && (was == nil || was.Quota == 0) && (is == nil || is.Quota == 0):
			return has(was) == has(is) || v.Jobs.Count("open", cmp.Or(is, was).ID) == 0
		}
		return was != nil && is != nil && slices.Equal(was.Storages, is.Storages) && was.Quota == is.Quota
	}) && unchanged(old.Settings, v.Settings, func(was, is *Setting) bool { return cmp.Or(is, was).ID != StateCopiesSetting })
}

// unchanged reports whether same holds for every row that differs between two tables. It
// returns false when the differences are not known.
func unchanged[T any](old, t Table[T], same func(was, is *T) bool) bool {
	changes, ok := t.Changes(old)
	if !ok {
		return false
	}
	for was, is := range changes {
		if !same(was, is) {
			return false
		}
	}
	return true
}

// readsFrom reports whether a job reads from a storage: from the one that the job names,
// otherwise from any that has the repository.
func (v *View) readsFrom(j *Job, storage string) bool {
	if len(jobRules[j.Kind].may) == 0 {
		return false
	}
	if j.Storage != "" {
		return j.Storage == storage
	}
	r, ok := v.Repositories.Get(j.Repository)
	return ok && slices.Contains(r.Storages, storage)
}

func (v *View) sortedGrants(given map[grantee]*Grant) []Grant {
	grants := make([]Grant, 0, len(given))
	for _, g := range given {
		if r, ok := v.Repositories.Get(g.Namespace); ok {
			g.Quota = r.Quota
		}
		grants = append(grants, *g)
	}
	slices.SortFunc(grants, func(a, b Grant) int {
		return strings.Compare(a.Namespace+"/"+a.Peer, b.Namespace+"/"+b.Peer)
	})
	return grants
}
