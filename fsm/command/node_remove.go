package command

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
)

// RemoveNode removes a node from the grid for good and revokes its certificates. It needs
// force while the node is online, holds the only complete copy of a repository's data, or
// is the only connection to a server.
type RemoveNode struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
	Force   bool   `cbor:"force,omitempty"`
}

// Apply refuses to remove the only manager, even with force.
func (c *RemoveNode) Apply(tx *fsm.Tx) (string, error) {
	n, err := fsm.FindEditable(tx, tx.Nodes, "node", c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}
	if !c.Force && n.Up() && n.Certificate != "" {
		return "", fsm.Errorf(fsm.Conflict, "node %s is %s; stop it first, or force its removal", n.Ref(), n.Status)
	}

	err = checkOnlyCopies(tx.Tables, n)
	if err != nil && !c.Force {
		return "", err
	}
	if err := dropServer(tx, n, c.Force); err != nil {
		return "", err
	}
	if err := rerouteServers(tx, n, c.Force); err != nil {
		return "", err
	}
	if n.Has(fsm.RoleManager) && tx.Nodes.Count("role", fsm.RoleManager) == 1 {
		return "", fsm.Errorf(fsm.Conflict, "node %s is the only manager and cannot be removed", n.Ref())
	}

	cancelOrders(tx, n.ID, "sync", "launched", "certify", "change")
	dropKeyPairs(tx, n.ID, nil)

	for _, cert := range slices.Collect(tx.Certificates.By("node", n.ID)) {
		revoked := *cert
		revoked.RevokedAt = tx.At
		fsm.Put(tx, tx.Certificates, &revoked)
	}

	if n.Has(fsm.RoleManager) || tx.AgentMayGossip(n) {
		markGossipKeyCompromised(tx, n.ID)
	}

	if !keepBucket(tx, n) {
		cancelStorageJobs(tx, n.ID)
		recordLostRefills(tx, n.ID)
		for _, u := range slices.Collect(tx.Usages.By("storage", n.ID)) {
			fsm.Drop(tx, tx.Usages, u.ID)
		}
	}

	tx.Object = fsm.ObjectRef{}
	fsm.Drop(tx, tx.Nodes, n.ID)
	recordRemoval(tx, n.ID)

	tx.WriteTombstone(fsm.ObjectRef{
		Noun: fsm.NodeSchema.Name,
		ID:   n.ID,
		Name: n.Name,
	})

	return n.ID, nil
}

// cancelStorageJobs cancels the copies and scrubs that need a storage, which would wait for ever.
func cancelStorageJobs(tx *fsm.Tx, storage string) {
	if tx.ReplaysBefore(12) {
		return
	}

	var jobs []fsm.Job
	for _, j := range tx.Jobs.Walk("open", false, nil) {
		if j.Kind.Role() == fsm.RoleStorage && (j.Storage == storage || j.RequestedNode == storage) {
			jobs = append(jobs, *j)
		}
	}

	for _, j := range jobs {
		_ = j.CancelAt(tx.At) // it fails only for jobs that have ended
		fsm.Put(tx, tx.Jobs, &j)
	}
}

// dropServer drops a server with everything that is known of it.
func dropServer(tx *fsm.Tx, n *fsm.Node, force bool) error {
	s, ok := tx.Servers.Get(n.ID)
	if !ok {
		return nil
	}

	if s.Mode == fsm.Managed && !force {
		return fsm.Errorf(fsm.Conflict,
			"server %s is managed by the cluster; make it standalone first, or force its removal",
			n.Ref())
	}

	for _, m := range slices.Collect(tx.RemoteObjects.By("server", s.ID)) {
		fsm.Drop(tx, tx.RemoteObjects, m.ID)
	}

	for _, a := range slices.Collect(tx.Assignments.By("server", s.ID)) {
		setAssignedServer(tx, a, "")
	}

	dropKeyPairs(tx, s.ID, nil)
	removeFromCredentials(tx, s.ID)
	dropPairings(tx, s.ID)
	dropClientsOf(tx, s.ID)

	for _, p := range slices.Collect(tx.Passwords.By("waiting", s.ID)) {
		removePasswordRecipient(tx, p, s.ID)
	}

	fsm.Drop(tx, tx.Servers, s.ID)
	dropUnusedShared(tx)

	return nil
}

// removeFromCredentials takes a removed server out of all credentials.
func removeFromCredentials(tx *fsm.Tx, server string) {
	for _, old := range slices.Collect(tx.Credentials.All()) {
		if slices.Contains(old.Servers, server) {
			c := *old
			c.Servers = slices.DeleteFunc(slices.Clone(c.Servers), func(id string) bool { return id == server })
			fsm.Put(tx, tx.Credentials, &c)
		}
	}
}

// markGossipKeyCompromised records that a removed node knows the key.
func markGossipKeyCompromised(tx *fsm.Tx, node string) {
	r := tx.GossipRing()
	r.Known = true
	r.VersionByManager = maps.Clone(r.VersionByManager)
	delete(r.VersionByManager, node)
	tx.PutGossipRing(r)
}

// maxNamedRepositories is how many repositories an error names.
const maxNamedRepositories = 5

// checkOnlyCopies returns an error when a node has the only complete copy of a repository.
func checkOnlyCopies(t *fsm.Tables, n *fsm.Node) error {
	only := t.RepositoriesOnlyOn(n)
	if len(only) == 0 {
		return nil
	}

	var named []string
	var mentioned fsm.Refs
	for _, r := range only[:min(len(only), maxNamedRepositories)] {
		var clients fsm.Refs
		for c := range t.Clients.By("repository", t.WholeRepository(r.ID)) {
			clients = append(clients, c.Ref())
		}

		named = append(named, fmt.Sprintf("%s (of client %s)", r.Name, clients))
		mentioned = append(append(mentioned, r.Ref()), clients...)
	}

	more := ""
	if len(only) > maxNamedRepositories {
		more = fmt.Sprintf(" and %d more", len(only)-maxNamedRepositories)
	}

	force := "use force if its disk is lost or will join again"
	if n.Bucket.Owner {
		force = "use force and start another storage on its bucket"
	}

	doubt := t.Doubt(only[0])
	if only[0].Primary() != n.ID && doubt.Refuses() {
		more += ", because " + doubt.String()
	}

	return fsm.Errorf(fsm.Conflict, "node %s holds the only complete copy of repository %s%s; drain it first, or %s",
		n.Ref(), strings.Join(named, ", "), more, force).Mentioning(mentioned...)
}

// rerouteServers lets managers connect to the servers that were reached through a removed
// node. It requires force, because managers may be unable to reach them.
func rerouteServers(tx *fsm.Tx, n *fsm.Node, force bool) error {
	var named []string
	for _, old := range sesamsync.ReachedThrough(tx.Tables, n.ID) {
		s := *old
		s.Via = ""
		fsm.Put(tx, tx.Servers, &s)
		named = append(named, tx.NodeName(s.ID))
	}

	switch {
	case len(named) == 0:
		return nil
	case !force:
		return fsm.Errorf(fsm.Conflict,
			"node %s is the only connection to server %s; "+
				"change the server's via setting first, or use force to let managers connect to it",
			n.Ref(), strings.Join(named, ", "))
	}

	tx.Detail = "managers are to reach " + strings.Join(named, ", ")
	return nil
}
