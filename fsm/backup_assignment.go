package fsm

import (
	"fmt"
	"slices"

	"bcm/fsm/table"
)

// Assignment lists the nodes that are responsible for a client's data.
type Assignment struct {
	Meta              // ID is that of the client
	Managers []string `cbor:"managers"` // backup managers, the preferred first
	Storages []string `cbor:"storages"` // storage nodes: the primary, then those with copies

	// Server is the SEP sesam server that gets the client's own requests, "" when none was
	// assigned.
	Server string `cbor:"server,omitempty"`
}

var assignments = table.Define(table.Schema[Assignment]{
	Name: "assignments",
	Meta: func(a *Assignment) *Meta { return &a.Meta },
	Indexes: []table.Index[Assignment]{
		table.ByEach("node", func(a *Assignment, emit func(string)) {
			for _, n := range a.Managers {
				emit(n)
			}
			for _, n := range a.Storages {
				emit(n)
			}
			if a.Server != "" {
				emit(a.Server)
			}
		}),
		table.ByText("server", func(a *Assignment) *string { return &a.Server }, func(a *Assignment) bool { return a.Server != "" }),
	},
})

func (*Assignment) define() (schema table.AnySchema, commands []kind) {
	return assignments, []kind{
		command[AssignServer]("assignment.server", 1, DataWrite, ""),
		command[PutAssignment]("assignment.put", 1, "", "plan"),
	}
}

// PutAssignment sets the nodes that are responsible for a client's data, and with them the
// storages of its repository. It fails when the assignment has changed since the plan saw
// it. The storages with copies may change at any time. The primary storage stays, unless it
// is lost or a complete copy replaces it.
type PutAssignment struct {
	Client   string   `cbor:"client"`
	From     uint64   `cbor:"from"` // index of the assignment that the plan saw; 0 when there was none
	Managers []string `cbor:"managers"`
	Storages []string `cbor:"storages"`
}

func (c *PutAssignment) apply(tx *Tx) (string, error) {
	client, ok := tx.Clients.Get(c.Client)
	if !ok {
		return "", notFound("client", c.Client)
	}
	a := Assignment{Meta: Meta{ID: c.Client}}
	if old, ok := tx.Assignments.Get(c.Client); ok {
		a = *old
	}
	if a.Index != c.From {
		return "", Errorf(Conflict, "the assignment of client %s has changed", client.Name)
	}
	for _, id := range slices.Concat(c.Managers, c.Storages) {
		if _, ok := tx.Nodes.Get(id); !ok {
			return "", notFound("node", id)
		}
	}
	r, ok := tx.Repositories.Get(client.Repository)
	if !ok {
		return "", notFound("repository", client.Repository)
	}
	if err := tx.checkMove(r, c.Storages); err != nil {
		return "", err
	}
	tx.about("clients", client.ID, client.Name)
	a.Managers, a.Storages = c.Managers, c.Storages
	put(tx, tx.Assignments, &a)
	if !slices.Equal(r.Storages, c.Storages) {
		n := *r
		n.Storages = c.Storages
		put(tx, tx.Repositories, &n)
		if r.Filled {
			tx.recordMove(r, n.Storages)
		}
		tx.dropRepositoryCopies(n.ID, n.Storages)
		if len(r.Storages) > 0 && len(n.Storages) > 0 && r.Storages[0] != n.Storages[0] {
			tx.resetCopies(&n)
		}
	}
	tx.detail = fmt.Sprintf("managers %s, storages %s", tx.nodeNames(c.Managers), tx.nodeNames(c.Storages))
	return c.Client, nil
}

// checkMove returns an error when the new storages would leave the repository's data
// behind, or contain one twice.
func (tx *Tx) checkMove(r *Repository, to []string) error {
	if len(sorted(to)) != len(to) {
		return invalidField("storages", "%v contains a storage twice", to)
	}
	if !r.Filled || len(r.Storages) == 0 || len(to) > 0 && to[0] == r.Storages[0] {
		return nil
	}
	if _, there := tx.Nodes.Get(r.Storages[0]); there {
		return Errorf(Conflict, "repository %s has its data on %s and stays there", r.Name, r.Storages[0])
	}
	if next := tx.Successor(r); next != "" {
		return Errorf(Conflict, "repository %s has a copy on %s, which has to become the primary first", r.Name, next)
	}
	return nil
}

// Successor returns a storage that can replace the lost primary of a repository because it
// has a copy, "" when there is none and all data is lost.
func (t *tables) Successor(r *Repository) string {
	for _, id := range r.Storages {
		if _, there := t.Nodes.Get(id); there && t.hasCopy(r, id) {
			return id
		}
	}
	return ""
}

// Complete reports whether a storage has all data of a repository: the primary always does,
// another one if its last copy began after the last change.
func (t *tables) Complete(r *Repository, storage string) bool {
	_, there := t.Nodes.Get(storage)
	if !there || len(r.Storages) == 0 || r.Storages[0] == storage {
		return there && len(r.Storages) > 0
	}
	main, ok := t.RepositoryCopies.Get(RepositoryCopyID(r.ID, r.Storages[0]))
	if !ok || main.ChangedAt == 0 {
		return slices.Contains(r.Storages, storage) // nothing is stored yet
	}
	h, ok := t.RepositoryCopies.Get(RepositoryCopyID(r.ID, storage))
	return ok && h.AsOf > main.ChangedAt && h.Lost == 0
}

// AssignServer sets the SEP sesam server that gets a client's own requests.
type AssignServer struct {
	Client string `cbor:"client"` // id
	Server string `cbor:"server"` // id or name; "" means the servers that know the client
}

func (c *AssignServer) auditObject() (noun, ref string) { return clients.Name, c.Client }

func (c *AssignServer) apply(tx *Tx) (string, error) {
	client, ok := tx.Clients.Get(c.Client)
	if !ok {
		return "", notFound("client", c.Client)
	}
	tx.about("clients", client.ID, client.Name)
	if err := tx.checkAccess(tx.GuardsOf(client)...); err != nil {
		return "", err
	}
	id := ""
	if c.Server != "" {
		n, found := tx.Nodes.Find(c.Server)
		if !found {
			return "", invalidField("server", "no node %q", c.Server)
		}
		if _, ok := tx.Servers.Get(n.ID); !ok {
			return "", invalidField("server", "node %s is not a SEP sesam server that was added to the grid", n.Name)
		}
		id, tx.detail = n.ID, "server "+n.Name
	}
	a, ok := tx.Assignments.Get(client.ID)
	if !ok {
		a = &Assignment{Meta: Meta{ID: client.ID}}
	}
	tx.putServer(a, id)
	return client.ID, nil
}

// putServer sets the server of an assignment, and drops an assignment without nodes.
func (tx *Tx) putServer(old *Assignment, server string) {
	a := *old
	a.Server = server
	if server == "" && len(a.Managers)+len(a.Storages) == 0 {
		drop(tx, tx.Assignments, a.ID)
		return
	}
	put(tx, tx.Assignments, &a)
}
