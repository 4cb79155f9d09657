package clustercmd

import (
	"strings"
	"time"

	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/command/accesscmd"
	"bcm/fsm/command/gridcmd"
	"bcm/fsm/errcode"
	"bcm/fsm/grid"
	"bcm/fsm/setting"
	"bcm/fsm/table"
)

// predefined returns the groups of a new cluster. Their ids follow from their names, and
// are the same in every cluster.
func predefined() []access.Group {
	look := []access.Right{access.NodesRead, access.DataRead, access.BackupsRead, access.ClusterRead}
	group := func(name, what string, rank int, rights ...access.Right) access.Group {
		return access.Group{
			Meta:        fsm.Meta{ID: strings.ReplaceAll(strings.ToLower(name), " ", "-")},
			Name:        name,
			Description: what,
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
			append(look, access.NodesWrite, access.DataWrite, access.BackupsRun,
				access.BackupsRestore, access.EventsRead, access.CertificatesRead, access.UsersRead,
				access.GroupsRead)...),
		group(access.BackupUsers, "Start and watch backups", 40, append(look, access.BackupsRun)...),
		group(access.RestoreUsers, "Browse backups and restore from them", 30, append(look, access.BackupsRestore)...),
		group(access.Auditors, "See everything, change nothing", 20,
			append(look, access.UsersRead, access.GroupsRead, access.TokensRead,
				access.CertificatesRead, access.EventsRead)...),
	}
}

var settingCommands = []fsm.CommandKind{
	fsm.DefineCommand[InitCluster]("cluster.init", 1, "", "system"),
	fsm.DefineCommand[fsm.RaiseVersion]("version.raise", 2, "", "plan"),
	fsm.DefineCommand[PutSetting]("setting.put", 1, access.ClusterWrite, "system"),
	fsm.DefineCommand[ChangeSettings]("setting.change", 1, access.ClusterWrite, ""),
	fsm.DefineCommand[ChangeStateCopies]("recovery.change", 2, access.ClusterWrite, ""),
	fsm.DefineCommand[RecordStateCopy]("recovery.copy", 2, "", "system").Routine(),
	fsm.DefineCommand[RecordRehearsal]("recovery.rehearse", 2, "", "system"),
	fsm.DefineCommand[SaveRecoveryKit]("recovery.kit", 2, access.ClusterWrite, ""),
	fsm.DefineCommand[RotateGossip]("gossip.rotate", 1, access.ClusterWrite, "node"),
	fsm.DefineCommand[TurnGossip]("gossip.turn", 1, "", "plan"),
	fsm.DefineCommand[HoldGossip]("gossip.hold", 1, "", "node"),
}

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

func (c *InitCluster) Apply(tx *fsm.Tx) (string, error) {
	if tx.Settings.Len() > 0 {
		return "", fsm.Errorf(fsm.Conflict, "this cluster is initialized already")
	}

	fsm.Put(tx, tx.Settings, &fsm.Setting{Meta: fsm.Meta{ID: fsm.ClusterID}, Value: []byte(c.Cluster)})
	fsm.Put(tx, tx.Settings, &fsm.Setting{Meta: fsm.Meta{ID: fsm.CACertificate}, Value: c.CACertificate})
	fsm.Put(tx, tx.Settings, &fsm.Setting{Meta: fsm.Meta{ID: fsm.CAKey}, Value: c.CAKey})

	for _, g := range predefined() {
		fsm.Put(tx, tx.Groups, &g)
	}

	if _, err := c.Admin.Apply(tx); err != nil {
		return "", err
	}
	if err := gridcmd.AdmitNode(&c.Manager, tx, c.Certificate); err != nil {
		return "", err
	}

	return c.Cluster, nil
}

// PutSetting sets the value of a setting.
type PutSetting struct {
	Name  string `cbor:"name"`
	Value []byte `cbor:"value"`
}

func (c *PutSetting) Apply(tx *fsm.Tx) (string, error) {
	switch c.Name {
	case fsm.ClusterID, fsm.CACertificate, fsm.CAKey:
		return "", fsm.Errorf(fsm.Denied, "setting %s is set when the cluster is created and cannot be changed", c.Name)
	case fsm.RecoveryEpoch:
		n, ok := fsm.ParseNumber(c.Value)
		if !ok || n <= tx.Epoch() {
			return "", fsm.Errorf(fsm.Conflict, "setting %s is a number that can only grow; it is %d",
				c.Name, tx.Epoch())
		}
	case fsm.UpkeepSetting, fsm.ApprovalSetting, fsm.RenewalSetting, fsm.AuditSetting:
		return "", fsm.Errorf(fsm.Denied, "setting %s cannot be replaced as a whole; change its fields", c.Name)
	case fsm.ACMESetting, fsm.GossipSetting, fsm.VersionSetting:
		return "", fsm.Errorf(fsm.Denied, "only the managers themselves change setting %s", c.Name)
	case "":
		return "", errcode.InvalidField("name", "must not be empty")
	}

	fsm.Put(tx, tx.Settings, &fsm.Setting{Meta: fsm.Meta{ID: c.Name}, Value: c.Value})
	return c.Name, nil
}

// ChangeSettings changes the settings that it names.
type ChangeSettings struct {
	Upkeep   fsm.MaintenanceChange `cbor:"upkeep,omitzero"`
	Approval fsm.Opt[bool]         `cbor:"approval,omitempty"` // whether a second user must grant destructive changes
	// percent of the servers or managers whose certificates are renewed at a time
	Renew fsm.Opt[int] `cbor:"renew,omitempty"`

	Audit fsm.Opt[time.Duration] `cbor:"audit,omitempty" since:"2"` // how long the audit trail keeps what people did
}

func (c *ChangeSettings) Apply(tx *fsm.Tx) (string, error) {
	m := tx.Maintenance()
	if c.Upkeep != (fsm.MaintenanceChange{}) {
		if err := c.Upkeep.Apply(&m); err != nil {
			return "", err
		}
		fsm.Put(tx, tx.Settings, &fsm.Setting{Meta: fsm.Meta{ID: fsm.UpkeepSetting}, Value: table.MustEncode(m)})
	}

	if c.Approval != nil {
		if err := checkApprovers(tx, *c.Approval); err != nil {
			return "", err
		}

		fsm.Put(tx, tx.Settings, &fsm.Setting{
			Meta:  fsm.Meta{ID: fsm.ApprovalSetting},
			Value: table.MustEncode(fsm.ApprovalRule{Required: *c.Approval}),
		})
	}

	if c.Renew != nil {
		if *c.Renew < 1 || *c.Renew > 100 {
			return "", errcode.InvalidField("renewal.percent", "must lie between 1 and 100")
		}

		fsm.Put(tx, tx.Settings, &fsm.Setting{
			Meta:  fsm.Meta{ID: fsm.RenewalSetting},
			Value: table.MustEncode(fsm.RenewalRule{Percent: *c.Renew}),
		})
	}

	if c.Audit != nil {
		r := setting.AuditRule{Keep: *c.Audit}
		if err := r.Check(); err != nil {
			return "", err
		}
		fsm.Put(tx, tx.Settings, &fsm.Setting{Meta: fsm.Meta{ID: fsm.AuditSetting}, Value: table.MustEncode(r)})
	}

	if tx.Object.ID == "" {
		return "", errcode.InvalidField("settings", "nothing to change was given")
	}

	return tx.Object.ID, nil
}

func (c *ChangeSettings) DestructiveReason(tx *fsm.Tx) string {
	if c.Approval != nil && !*c.Approval && tx.ApprovalRule().Required {
		return "it lets one person alone make destructive changes"
	}
	return ""
}

// checkApprovers returns an error when approvals would be required although there is only
// one user who could grant them. That user could then never switch them off.
func checkApprovers(tx *fsm.Tx, wanted bool) error {
	if !wanted {
		return nil
	}

	n := 0
	for u := range tx.Users.All() {
		if tx.Access(u).May(access.ClusterWrite) {
			n++
		}
	}

	if n < 2 {
		return fsm.Errorf(fsm.Conflict, "approvals need two enabled users with the right %s, and there is %d",
			access.ClusterWrite, n)
	}

	return nil
}
