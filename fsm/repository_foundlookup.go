package fsm

import (
	"cmp"
	"iter"
	"slices"
	"strings"
)

// maxDescribedClients bounds the size of a description.
const maxDescribedClients = 8

// Describe returns the description of a repository.
func (t *Tables) Describe(r *Repository) RepositoryDescription {
	d := RepositoryDescription{Name: r.Name, Password: r.Password, Quota: r.Quota}
	for c := range t.Clients.By("repository", r.ID) {
		if c.Repository == r.ID {
			d.Clients, d.Copies = append(d.Clients, c.Name), max(d.Copies, c.Copies)
		}
		if len(d.Clients) == maxDescribedClients {
			break
		}
	}

	d.Restricted = t.ACLs.Len() > 0 && t.hasRestrictedData(r.ID)
	return d
}

// hasRestrictedData reports whether an access list applies to some data in a repository.
func (t *Tables) hasRestrictedData(repository string) bool {
	guards := t.GuardsOfAllData(repository)
	for c := range t.Clients.By("repository", repository) {
		for task := range t.Tasks.By("client", c.ID) {
			guards = append(guards, ObjectRef{Noun: TaskSchema.Name, ID: task.ID})
		}
	}

	return slices.ContainsFunc(guards, func(o ObjectRef) bool {
		_, ok := t.ACL(o)
		return ok
	})
}

// CopiesFound returns the rows of the storages that have blobs of a namespace. The largest copy comes
// first, and a disk before a bucket with as much data.
func (t *Tables) CopiesFound(namespace string) []*RepositoryUsage {
	inBucket := func(u *RepositoryUsage) int {
		if _, ok := t.BucketOf(u.Storage); ok {
			return 1
		}
		return 0
	}

	all := slices.DeleteFunc(slices.Collect(t.Usages.By("repository", namespace)), func(u *RepositoryUsage) bool {
		return u.Blobs == 0
	})
	slices.SortStableFunc(all, func(a, b *RepositoryUsage) int {
		return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(inBucket(a), inBucket(b)))
	})

	return all
}

// UnknownCopies returns the copies of all volumes of a repository that is not adopted.
func (t *Tables) UnknownCopies(f *FoundRepository) (all []*RepositoryUsage) {
	if f.AdoptedAt == 0 {
		for _, namespace := range f.Namespaces() {
			all = append(all, t.CopiesFound(namespace)...)
		}
	}

	return all
}

// AwaitsDecision reports whether a repository is not adopted, and has data that no storage is about
// to delete.
func (t *Tables) AwaitsDecision(f *FoundRepository) bool {
	return slices.ContainsFunc(t.UnknownCopies(f), func(u *RepositoryUsage) bool { return !u.Reclaimed(t.Epoch()) })
}

// UnknownRepositories yields the repositories that storages have, but the state doesn't.
func (t *Tables) UnknownRepositories() iter.Seq[*FoundRepository] {
	return func(yield func(*FoundRepository) bool) {
		for _, f := range t.FoundRepositories.Walk("unknown", false, nil) {
			if len(t.UnknownCopies(f)) > 0 && !yield(f) {
				return
			}
		}
	}
}

// WhyNotAdopted returns why the cluster doesn't adopt an unknown repository by itself, "" if it does.
func (t *Tables) WhyNotAdopted(f *FoundRepository) string {
	name := f.Description.Name
	switch {
	case f.RemovedAt != 0:
		return "a user has removed it"
	case len(t.CopiesFound(f.ID)) == 0:
		return "no storage has reported its first volume"
	case f.Obstacle == ForeignRepository:
		return "it belongs to another cluster, or its description is damaged"
	case f.Obstacle == UndescribedRepository:
		return "its password is not stored with it, so only a state that knows the repository can open it"
	case !f.IsDescribed():
		return "the leader has not read its description from a storage yet"
	case CheckNameFree(t.Repositories, "repository", f.ID, name) != nil:
		return "another repository has the name " + name
	}

	for other := range t.FoundRepositories.By("unknown", name) {
		if other.ID != f.ID && other.RemovedAt == 0 && t.AwaitsDecision(other) {
			return "several unknown repositories have the name " + name
		}
	}

	return ""
}

// IsRemoved reports whether a user has removed the repository to which a namespace belongs.
func (t *Tables) IsRemoved(namespace string) bool {
	id, _, _ := strings.Cut(namespace, "-v") // the id of a further volume begins with that of the first
	f, ok := t.FoundRepositories.Get(id)

	return ok && f.RemovedAt != 0 && f.AdoptedAt == 0
}

// LostClients returns the names of the clients that an adopted repository had, as long as no client
// has used it since.
func (t *Tables) LostClients(repository string) []string {
	f, ok := t.FoundRepositories.Get(repository)
	if !ok || f.AdoptedAt == 0 || t.Clients.Count("repository", repository) > 0 {
		return nil
	}

	return f.Description.Clients
}

// MaySeeFound reports whether a user with some access may know of an unknown repository. Its access
// lists are lost, so only those to whom lists don't apply may see a restricted one.
func MaySeeFound(a AccessRights, f *FoundRepository) bool {
	return (!f.Description.Restricted || a.Rank >= ACLExemptRank) && a.Scope() == nil
}
