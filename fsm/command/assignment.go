package command

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/table"
)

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

// Apply implements [fsm.Command].
func (c *PutAssignment) Apply(tx *fsm.Tx) (string, error) {
	client, ok := tx.Clients.Get(c.Client)
	if !ok {
		return "", fsm.MissingObject("client", c.Client)
	}

	a := fsm.Assignment{ID: c.Client}
	if old, ok := tx.Assignments.Get(c.Client); ok {
		a = *old
	}
	if a.Index != c.From {
		return "", fsm.Errorf(fsm.Conflict, "the assignment of client %s has changed", client.Ref())
	}

	for _, id := range slices.Concat(c.Managers, c.Storages) {
		// A removed storage stays while its repository waits for the node of a bucket.
		stays := !tx.ReplaysBefore(8) && slices.Contains(a.Storages, id) &&
			slices.Equal(a.Storages, c.Storages)
		_, known := tx.StorageNode(id)
		if !known && !stays {
			return "", fsm.MissingObject("node", id)
		}
	}

	r, ok := tx.Repositories.Get(client.Repository)
	if !ok {
		return "", fsm.MissingObject("repository", client.Repository)
	}
	if err := checkMove(tx, r, c.Storages); err != nil {
		return "", err
	}

	tx.SetObject("clients", client.ID, client.Name)
	a.Managers, a.Storages = c.Managers, c.Storages
	fsm.Put(tx, tx.Assignments, &a)

	if !slices.Equal(r.Storages, c.Storages) {
		setStorages(tx, r, c.Storages)
	}

	tx.Detail = fmt.Sprintf("managers %s, storages %s",
		nodeNames(tx.Tables, c.Managers), nodeNames(tx.Tables, c.Storages))
	return c.Client, nil
}

// setStorages changes the storages of a repository or a volume, and the rows of its copies.
func setStorages(tx *fsm.Tx, r *fsm.Repository, storages []string) {
	n := *r
	n.Storages = storages
	fsm.Put(tx, tx.Repositories, &n)

	if r.HasData {
		recordMove(tx, r, n.Storages)
	}

	dropRepositoryCopies(tx, n.ID, n.Storages)
	if len(r.Storages) > 0 && len(n.Storages) > 0 && r.Primary() != n.Storages[0] {
		resetCopies(tx, &n)
	}

	seekLostData(tx, n.ID)
	cancelLeftJobs(tx, &n)
}

// cancelLeftJobs cancels the copies and scrubs on storages that a volume has left.
func cancelLeftJobs(tx *fsm.Tx, volume *fsm.Repository) {
	for _, open := range slices.Collect(tx.Jobs.By("open", volume.ID)) {
		j := *open
		hasLeft := j.Kind.Role() == fsm.RoleStorage && !slices.Contains(volume.Storages, j.RequestedNode)
		if hasLeft && !tx.ReplaysBefore(14) && j.CancelAt(tx.At) == nil {
			fsm.Put(tx, tx.Jobs, &j)
		}
	}
}

// checkMove returns an error when the new storages would leave the repository's data
// behind, or contain one twice.
func checkMove(tx *fsm.Tx, r *fsm.Repository, to []string) error {
	if len(table.SortedSet(to)) != len(to) {
		return fsm.InvalidField("storages", "%v contains a storage twice", to)
	}
	if !r.HasData || len(r.Storages) == 0 {
		return nil
	}
	if len(to) > 0 && to[0] == r.Primary() {
		return nil // the primary stays
	}
	if _, exists := tx.StorageNode(r.Primary()); exists {
		return fsm.Errorf(fsm.Conflict, "repository %s has its data on %s and stays there", r.Ref(), r.Primary())
	}
	if next := tx.SuccessorStorage(r); next != "" {
		return fsm.Errorf(fsm.Conflict, "repository %s has a copy on %s, which has to become the primary first",
			r.Ref(), next)
	}

	return nil
}

// AssignServer sets the SEP sesam server to which the cluster forwards a client's requests.
type AssignServer struct {
	Client string `cbor:"client"` // id, also that of a server's client
	Server string `cbor:"server"` // id or name; "" means the servers that know the client
}

// AuditObject returns the object that the audit row names when the command is refused.
func (c *AssignServer) AuditObject() (noun, ref string) { return fsm.ClientSchema.Name, c.Client }

// Apply implements [fsm.Command].
func (c *AssignServer) Apply(tx *fsm.Tx) (string, error) {
	client, isOwn := tx.Clients.Get(c.Client)
	m, isRemote := tx.RemoteObjects.Get(c.Client)
	if isRemote && m.Kind == fsm.ServerClient && !tx.ReplaysBefore(15) {
		client = &fsm.Client{Meta: m.Meta, Name: m.Name}
	} else if !isOwn {
		return "", fsm.MissingObject("client", c.Client)
	}

	tx.SetObject("clients", client.ID, client.Name)
	if err := tx.CheckAccess(tx.GuardsOf(client)...); err != nil {
		return "", err
	}

	id := ""
	if c.Server != "" {
		n, found := tx.Nodes.Find(c.Server)
		if !found {
			return "", fsm.UnknownField("server", "node", c.Server)
		}
		if _, ok := tx.Servers.Get(n.ID); !ok {
			return "", fsm.InvalidField("server", "node %s is not a SEP sesam server that was added to the grid",
				n.Ref())
		}

		id, tx.Detail = n.ID, "server "+n.Name
	}

	for _, s := range slices.Collect(tx.Servers.All()) {
		if routed := s.ID == id && !isOwn; routed != s.Routed[client.Name] {
			changeServerRow(tx, s.ID, func(s *fsm.SesamServer) {
				s.Routed = fsm.WithEntry(s.Routed, client.Name, routed)
			})
		}
	}

	if !isOwn {
		return client.ID, nil
	}

	a, ok := tx.Assignments.Get(client.ID)
	if !ok {
		a = &fsm.Assignment{ID: client.ID}
	}

	setAssignedServer(tx, a, id)
	return client.ID, nil
}

// setAssignedServer sets the server of an assignment, and drops an assignment without nodes.
func setAssignedServer(tx *fsm.Tx, old *fsm.Assignment, server string) {
	a := *old
	a.Server = server
	if server == "" && len(a.Managers)+len(a.Storages) == 0 {
		fsm.Drop(tx, tx.Assignments, a.ID)
		return
	}

	fsm.Put(tx, tx.Assignments, &a)
}

// nodeNames returns the names of several nodes, separated by commas.
func nodeNames(t *fsm.Tables, ids []string) string {
	names := make([]string, 0, len(ids))
	for _, id := range ids {
		names = append(names, t.NodeName(id))
	}
	return cmp.Or(strings.Join(names, ", "), "none")
}
