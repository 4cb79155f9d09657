package fsm

import (
	"slices"

	"bcm/fsm/grant"
)

// Grant allows one node to use one namespace of a storage node.
type Grant = grant.Grant

// Permission is what a grant allows in a namespace.
type Permission = grant.Permission

// The permissions.
const (
	MayRead   = grant.MayRead
	MayWrite  = grant.MayWrite
	MayDelete = grant.MayDelete
)

// AnyNamespace in a grant stands for all namespaces of a storage.
const AnyNamespace = "*"

// AnyNamespaceSince is the version from which on the program of a storage understands
// [AnyNamespace].
const AnyNamespaceSince = 2

// grants returns who may do what on a storage node. A node may use a repository of the
// storage while it works on a run that needs it. Managers may read all of them, to browse
// backups. Only the holder of a repository's lease may delete.
func (v *View) grants(storage *Node) []Grant {
	given := make(grant.Set)
	// A storage may have a hundred thousand repositories. They get grants of their own only
	// when the program of the storage is too old for a grant for all, or when it has to
	// know their quota.
	named := "storage"
	if storage.Understands >= AnyNamespaceSince {
		named = "limited"
	}
	for m := range v.Nodes.By("role", RoleManager) {
		if storage.Understands >= AnyNamespaceSince {
			given.Add(m.ID, AnyNamespace, Fence{}, MayRead)
		}
		for r := range v.Repositories.By(named, storage.ID) {
			given.Add(m.ID, r.ID, Fence{}, MayRead)
		}
	}
	if v.StateCopies().Key != nil {
		for m := range v.Nodes.By("role", RoleManager) { // the leader copies the state
			given.Add(m.ID, StateNamespace, Fence{}, MayRead, MayWrite, MayDelete)
		}
	}
	for b := range v.Backups.By("writing", storage.ID) {
		given.Add(b.Node, b.Repository, b.Fence, MayRead, MayWrite)
	}
	for _, j := range v.Jobs.Walk("active", false, nil) {
		if v.ReadsFrom(j, storage.ID) {
			given.Add(j.Node, j.Repository, j.Fence, jobRules[j.Kind].may...)
		}
	}
	grants := given.Sorted()
	for i, g := range grants {
		if r, ok := v.Repositories.Get(g.Namespace); ok {
			grants[i].Quota, grants[i].Since = r.Quota, v.UsageOf(r.ID, storage.ID).Entered
		}
		if v.RepositoryCopies.Count("repository", g.Namespace) == 0 {
			grants[i].Since = g.Fence // the state expects no data
		}
	}
	return grants
}

// ReadsFrom reports whether a job reads from a storage: from the one that the job names,
// otherwise from any that has the repository.
func (v *View) ReadsFrom(j *Job, storage string) bool {
	if len(jobRules[j.Kind].may) == 0 {
		return false
	}
	if j.Storage != "" {
		return j.Storage == storage
	}
	r, ok := v.Repositories.Get(j.Repository)
	return ok && slices.Contains(r.Storages, storage)
}
