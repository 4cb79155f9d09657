package command

import (
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/table"
)

// InitCluster is the first entry of a log. It creates the identity of the cluster, the
// predefined groups, the first user and the first manager.
type InitCluster struct {
	Cluster       string          `cbor:"cluster"`
	CACertificate []byte          `cbor:"ca_certificate"`
	CAKey         []byte          `cbor:"ca_key"` // sealed
	Admin         CreateUser      `cbor:"admin"`
	Manager       fsm.NewNode     `cbor:"manager"`
	Certificate   fsm.Certificate `cbor:"certificate"`

	// Format is the format in which the cluster begins. Older logs begin in the first one, and raise it.
	Format int `cbor:"format,omitempty" since:"17"`
}

// Apply refuses a state that has been initialised before.
func (c *InitCluster) Apply(tx *fsm.Tx) (string, error) {
	if tx.Settings.Len() > 0 {
		return "", fsm.Errorf(fsm.Conflict, "this cluster is initialized already")
	}

	fsm.Put(tx, tx.Settings, &fsm.Setting{ID: fsm.ClusterID, Value: []byte(c.Cluster)})
	fsm.Put(tx, tx.Settings, &fsm.Setting{ID: fsm.CACertificate, Value: c.CACertificate})
	fsm.Put(tx, tx.Settings, &fsm.Setting{ID: fsm.CAKey, Value: c.CAKey})

	if c.Format > fsm.FirstVersion {
		tx.SetVersion(c.Format)
		balanceNewGrid(tx)
	}
	if !tx.AwaitsFormat(17) {
		putSetting(tx, fsm.BinSetting, table.MustEncode(fsm.BinRule{Keep: fsm.NewGridBinTime}))
	}

	for _, g := range predefinedGroups() {
		fsm.Put(tx, tx.Groups, &g)
	}

	if _, err := c.Admin.Apply(tx); err != nil {
		return "", err
	}
	if err := admitNode(tx, &c.Manager, c.Certificate); err != nil {
		return "", err
	}

	return c.Cluster, nil
}

// predefinedGroups returns the groups of a new cluster. Their ids follow from their names, and
// are the same in every cluster.
func predefinedGroups() []fsm.Group {
	readRights := []fsm.Right{fsm.NodesRead, fsm.DataRead, fsm.BackupsRead, fsm.ClusterRead}
	group := func(name, description string, rank int, rights ...fsm.Right) fsm.Group {
		return fsm.Group{
			Meta:        table.Meta{ID: strings.ReplaceAll(strings.ToLower(name), " ", "-")},
			Name:        name,
			Description: description,
			Rank:        rank,
			Rights:      rights,
			Predefined:  true,
			Origin:      fsm.OriginCluster,
		}
	}

	var administer []fsm.Right
	for _, r := range fsm.Rights() {
		if r != fsm.ClusterWrite {
			administer = append(administer, r)
		}
	}

	return []fsm.Group{
		group(fsm.Superusers, "May do everything, the cluster itself included", 100, fsm.AllRights),
		group(fsm.Administrators, "Manage nodes, people, data and backups", 80, administer...),
		group(fsm.Operators, "Keep backups going: data, runs, restores and the mode of nodes", 60,
			append(readRights, fsm.NodesWrite, fsm.DataWrite, fsm.BackupsRun,
				fsm.BackupsRestore, fsm.EventsRead, fsm.CertificatesRead, fsm.UsersRead,
				fsm.GroupsRead)...),
		group(fsm.BackupUsers, "Start and watch backups", 40, append(readRights, fsm.BackupsRun)...),
		group(fsm.RestoreUsers, "Browse backups and restore from them", 30,
			append(readRights, fsm.BackupsRestore)...),
		group(fsm.Auditors, "See everything, change nothing", 20,
			append(readRights, fsm.UsersRead, fsm.GroupsRead, fsm.TokensRead,
				fsm.CertificatesRead, fsm.EventsRead)...),
	}
}

// CheckMajority returns an error when a command would leave the cluster without a working majority
// of its voters. Nothing could be changed afterwards, so nobody could undo the command.
func CheckMajority(t *fsm.Tables, cmd fsm.Command, voters fsm.Voters) error {
	lost, action := disconnectedNode(t, cmd)
	if lost == nil || !voters[lost.ID] || isRevoked(t, lost) {
		return nil
	}

	total := len(voters)
	if _, leaves := cmd.(*RemoveNode); leaves {
		total--
	}

	var down []string
	working := 0
	for id, works := range voters {
		n, ok := t.Nodes.Get(id)
		switch {
		case id == lost.ID:
		case !ok:
			total-- // it was removed, and is about to lose its vote
		case works && !isRevoked(t, n):
			working++
		default:
			down = append(down, n.Name)
		}
	}

	if 2*working > total || total == 0 { // the command itself refuses to remove the only manager
		return nil
	}

	advice := "add a manager first"
	if len(down) > 0 {
		slices.Sort(down)
		advice = "first bring back or remove " + strings.Join(down, ", ")
	}

	return fsm.Errorf(fsm.Conflict, "%s manager %s would leave %d of %d managers working, which is no majority, "+
		"and nothing could be changed any more; %s", action, lost.Ref(), working, total, advice)
}

// disconnectedNode returns the node that a command cuts off from the cluster, nil if there is none,
// and the action for messages.
func disconnectedNode(t *fsm.Tables, cmd fsm.Command) (lost *fsm.Node, action string) {
	switch c := cmd.(type) {
	case *RemoveNode:
		lost, _ = t.Nodes.Get(c.ID)
		return lost, "removing"
	case *RevokeCertificate:
		for n := range t.Nodes.By("role", fsm.RoleManager) {
			if n.Certificate == c.ID {
				return n, "revoking the certificate of"
			}
		}
	}

	return nil, ""
}

// isRevoked reports whether the current certificate of a node is revoked.
func isRevoked(t *fsm.Tables, n *fsm.Node) bool {
	c, ok := t.Certificates.Get(n.Certificate)

	return ok && c.RevokedAt != 0
}
