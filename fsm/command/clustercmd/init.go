package clustercmd

import (
	"strings"

	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/command/accesscmd"
	"bcm/fsm/command/gridcmd"
	"bcm/fsm/grid"
)

// InitCluster is the first entry of a log. It creates the identity of the cluster, the
// predefined groups, the first user and the first manager.
type InitCluster struct {
	Cluster       string               `cbor:"cluster"`
	CACertificate []byte               `cbor:"ca_certificate"`
	CAKey         []byte               `cbor:"ca_key"` // sealed
	Admin         accesscmd.CreateUser `cbor:"admin"`
	Manager       grid.NewNode         `cbor:"manager"`
	Certificate   grid.Certificate     `cbor:"certificate"`
}

// Apply refuses a state that has been initialised before.
func (c *InitCluster) Apply(tx *fsm.Tx) (string, error) {
	if tx.Settings.Len() > 0 {
		return "", fsm.Errorf(fsm.Conflict, "this cluster is initialized already")
	}

	fsm.Put(tx, tx.Settings, &fsm.Setting{Meta: fsm.Meta{ID: fsm.ClusterID}, Value: []byte(c.Cluster)})
	fsm.Put(tx, tx.Settings, &fsm.Setting{Meta: fsm.Meta{ID: fsm.CACertificate}, Value: c.CACertificate})
	fsm.Put(tx, tx.Settings, &fsm.Setting{Meta: fsm.Meta{ID: fsm.CAKey}, Value: c.CAKey})

	for _, g := range predefinedGroups() {
		fsm.Put(tx, tx.Groups, &g)
	}

	if _, err := c.Admin.Apply(tx); err != nil {
		return "", err
	}
	if err := gridcmd.AdmitNode(tx, &c.Manager, c.Certificate); err != nil {
		return "", err
	}

	return c.Cluster, nil
}

// predefinedGroups returns the groups of a new cluster. Their ids follow from their names, and
// are the same in every cluster.
func predefinedGroups() []access.Group {
	readRights := []access.Right{access.NodesRead, access.DataRead, access.BackupsRead, access.ClusterRead}
	group := func(name, description string, rank int, rights ...access.Right) access.Group {
		return access.Group{
			Meta:        fsm.Meta{ID: strings.ReplaceAll(strings.ToLower(name), " ", "-")},
			Name:        name,
			Description: description,
			Rank:        rank,
			Rights:      rights,
			Predefined:  true,
			Origin:      access.OriginCluster,
		}
	}

	var administer []access.Right
	for _, r := range access.Rights() {
		if r != access.ClusterWrite {
			administer = append(administer, r)
		}
	}

	return []access.Group{
		group(access.Superusers, "May do everything, the cluster itself included", 100, access.All),
		group(access.Administrators, "Manage nodes, people, data and backups", 80, administer...),
		group(access.Operators, "Keep backups going: data, runs, restores and the mode of nodes", 60,
			append(readRights, access.NodesWrite, access.DataWrite, access.BackupsRun,
				access.BackupsRestore, access.EventsRead, access.CertificatesRead, access.UsersRead,
				access.GroupsRead)...),
		group(access.BackupUsers, "Start and watch backups", 40, append(readRights, access.BackupsRun)...),
		group(access.RestoreUsers, "Browse backups and restore from them", 30,
			append(readRights, access.BackupsRestore)...),
		group(access.Auditors, "See everything, change nothing", 20,
			append(readRights, access.UsersRead, access.GroupsRead, access.TokensRead,
				access.CertificatesRead, access.EventsRead)...),
	}
}
