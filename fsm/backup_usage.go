package fsm

import (
	"slices"

	"bcm/fsm/table"
	"bcm/fsm/usage"
)

// Usage is the space that a repository takes on a storage, even after it has moved away.
type Usage struct {
	Meta // ID is made by [RepositoryCopyID]
	usage.Copy
}

var usages = table.Define(table.Schema[Usage]{
	Name:  "usages",
	Meta:  func(u *Usage) *Meta { return &u.Meta },
	Since: usage.Since,
	Indexes: []table.Index[Usage]{
		table.ByText("repository", func(u *Usage) *string { return &u.Repository }, nil),
		table.ByText("storage", func(u *Usage) *string { return &u.Storage }, nil),
		table.ByText("old", func(u *Usage) *string { return &u.Storage }, func(u *Usage) bool { return u.Old }),
		table.ByText("due", func(u *Usage) *string { return &u.Storage }, (*Usage).Due),
	},
	Intern: func(u *Usage, p *table.Interner) { p.Text(&u.Repository, &u.Storage) },
})

func (*Usage) define() (schema table.AnySchema, commands []kind) {
	return usages, []kind{
		command[ReportUsage]("usage.report", usage.Since, "", "node").routine(),
		command[ReleaseCopies]("node.reclaim", usage.Since, DataWrite, ""),
		command[PurgeCopy]("repository.purge", usage.Since, "", "node"),
	}
}

// UsageOf returns what is known about the space of a repository on a storage.
func (t *tables) UsageOf(repository, storage string) *usage.Copy {
	if u, ok := t.Usages.Get(RepositoryCopyID(repository, storage)); ok {
		return &u.Copy
	}

	return &usage.Copy{Report: usage.Report{Repository: repository}, Storage: storage}
}

// changeUsage changes the row of a repository on a storage, and creates it when there is none.
func (tx *Tx) changeUsage(repository, storage string, do func(c *usage.Copy)) {
	if _, known := tx.Nodes.Get(storage); !known || tx.Version() < usage.Since {
		return
	}

	u := Usage{Meta{ID: RepositoryCopyID(repository, storage)}, *tx.UsageOf(repository, storage)}
	do(&u.Copy)
	put(tx, tx.Usages, &u)
}

// ReportUsage reports the repositories whose size has changed on the storage that sends it.
type ReportUsage struct {
	Reports []usage.Report `cbor:"reports"`
}

func (c *ReportUsage) apply(tx *Tx) (string, error) {
	storage := tx.node()
	if n, ok := tx.Nodes.Get(storage); !ok || !slices.Contains(n.Allowed, RoleStorage) {
		return "", Errorf(Denied, "node %s is not a storage", tx.nodeName(storage))
	}

	for _, report := range c.Reports {
		r, ok := tx.Repositories.Get(report.Repository)
		if !ok || !r.Filled {
			continue // the state may be older than the data
		}

		old := !slices.Contains(r.Storages, storage)
		if old && report.Empty() {
			drop(tx, tx.Usages, RepositoryCopyID(r.ID, storage))
			continue
		}

		tx.changeUsage(r.ID, storage, func(u *usage.Copy) { u.Record(report, old, tx.Index, tx.At) })
		if tx.UsageOf(r.ID, storage).Emptied(tx.Epoch()) {
			tx.changeRepositoryCopy(r.ID, storage, func(c *RepositoryCopy) { c.AsOf = 0 })
		}
	}

	return storage, nil
}
