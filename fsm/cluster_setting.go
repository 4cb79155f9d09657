package fsm

import (
	"strconv"
	"time"

	"bcm/fsm/setting"
	"bcm/fsm/table"
)

// Setting is a named setting of the cluster.
type Setting struct {
	Meta         // ID is the name
	Value []byte `cbor:"value"` // sealed when it is a secret
}

// Names of settings.
const (
	ClusterID     = "cluster.id"
	CACertificate = "ca.certificate" // PEM
	CAKey         = "ca.key"         // sealed
	RecoveryEpoch = "recovery.epoch" // a number in decimal; see [Fence]

	UpkeepSetting   = "maintenance"    // a [MaintenanceSettings]
	ApprovalSetting = "approval"       // an [ApprovalRule]
	RenewalSetting  = "renewal"        // a [RenewalRule]
	ACMESetting     = "acme"           // an [ACME]
	GossipSetting   = "gossip"         // a [GossipRing]
	AuditSetting    = "audit"          // a [setting.AuditRule]
	VersionSetting  = "format.version" // a number in decimal; see [View.Version]
)

var settings = table.Define(table.Schema[Setting]{
	Name: "settings",
	Meta: func(s *Setting) *Meta { return &s.Meta },
})

// Setting returns the value of a setting, nil when it has none.
func (t *tables) Setting(name string) []byte {
	if s, ok := t.Settings.Get(name); ok {
		return s.Value
	}
	return nil
}

func (*Setting) define() (schema table.AnySchema, commands []kind) {
	return settings, []kind{
		command[InitCluster]("cluster.init", 1, "", "system"),
		command[RaiseVersion]("version.raise", 2, "", "plan"),
		command[PutSetting]("setting.put", 1, ClusterWrite, "system"),
		command[ChangeSettings]("setting.change", 1, ClusterWrite, ""),
		command[ChangeStateCopies]("recovery.change", 2, ClusterWrite, ""),
		command[RecordStateCopy]("recovery.copy", 2, "", "system").routine(),
		command[RecordRehearsal]("recovery.rehearse", 2, "", "system"),
		command[SaveRecoveryKit]("recovery.kit", 2, ClusterWrite, ""),
		command[RotateGossip]("gossip.rotate", 1, ClusterWrite, "node"),
		command[TurnGossip]("gossip.turn", 1, "", "plan"),
		command[HoldGossip]("gossip.hold", 1, "", "node"),
	}
}

// InitCluster is the first entry of a log. It creates the identity of the cluster, the
// predefined groups, the first user and the first manager.
type InitCluster struct {
	Cluster       string      `cbor:"cluster"`
	CACertificate []byte      `cbor:"ca_certificate"`
	CAKey         []byte      `cbor:"ca_key"` // sealed
	Admin         CreateUser  `cbor:"admin"`
	Manager       NewNode     `cbor:"manager"`
	Certificate   Certificate `cbor:"certificate"`
}

func (c *InitCluster) apply(tx *Tx) (string, error) {
	if tx.Settings.Len() > 0 {
		return "", Errorf(Conflict, "this cluster is initialized already")
	}
	put(tx, tx.Settings, &Setting{Meta{ID: ClusterID}, []byte(c.Cluster)})
	put(tx, tx.Settings, &Setting{Meta{ID: CACertificate}, c.CACertificate})
	put(tx, tx.Settings, &Setting{Meta{ID: CAKey}, c.CAKey})
	for _, g := range predefined() {
		put(tx, tx.Groups, &g)
	}
	if _, err := c.Admin.apply(tx); err != nil {
		return "", err
	}
	if err := c.Manager.admit(tx, c.Certificate); err != nil {
		return "", err
	}
	return c.Cluster, nil
}

// PutSetting sets the value of a setting.
type PutSetting struct {
	Name  string `cbor:"name"`
	Value []byte `cbor:"value"`
}

func (c *PutSetting) apply(tx *Tx) (string, error) {
	switch c.Name {
	case ClusterID, CACertificate, CAKey:
		return "", Errorf(Denied, "setting %s is set when the cluster is created and cannot be changed", c.Name)
	case RecoveryEpoch:
		if n, ok := number(c.Value); !ok || n <= tx.Epoch() {
			return "", Errorf(Conflict, "setting %s is a number that can only grow; it is %d", c.Name, tx.Epoch())
		}
	case UpkeepSetting, ApprovalSetting, RenewalSetting, AuditSetting:
		return "", Errorf(Denied, "setting %s cannot be replaced as a whole; change its fields", c.Name)
	case ACMESetting, GossipSetting, VersionSetting:
		return "", Errorf(Denied, "only the managers themselves change setting %s", c.Name)
	case "":
		return "", invalidField("name", "must not be empty")
	}
	put(tx, tx.Settings, &Setting{Meta{ID: c.Name}, c.Value})
	return c.Name, nil
}

// Maintenance returns how often stored data is maintained and checked.
func (t *tables) Maintenance() MaintenanceSettings {
	m := setting.DefaultMaintenance()
	t.readSetting(UpkeepSetting, &m)
	return m
}

// ApprovalRule says whether a second user must grant destructive changes.
type ApprovalRule struct {
	Required bool `cbor:"required"`
}

// ApprovalRule returns whether a second user must grant destructive changes.
func (t *tables) ApprovalRule() ApprovalRule {
	var r ApprovalRule
	t.readSetting(ApprovalSetting, &r)
	return r
}

// RenewalRule says how HTTPS certificates are renewed.
type RenewalRule struct {
	Percent int `cbor:"percent"` // share of the servers, and of the managers, that are renewed at the same time; at least one is
}

// RenewalRule returns how HTTPS certificates are renewed.
func (t *tables) RenewalRule() RenewalRule {
	r := RenewalRule{Percent: 10}
	t.readSetting(RenewalSetting, &r)
	return r
}

// readSetting decodes a setting into to. When the setting was never changed, to keeps its
// defaults.
func (t *tables) readSetting(name string, to any) {
	s, ok := t.Settings.Get(name)
	if !ok {
		return
	}
	if err := Decode(s.Value, to); err != nil {
		panic("fsm: setting " + name + ": " + err.Error()) // the state itself has encoded it
	}
}

// ChangeSettings changes the settings that it names.
type ChangeSettings struct {
	Upkeep   MaintenanceChange `cbor:"upkeep,omitzero"`
	Approval Opt[bool]         `cbor:"approval,omitempty"` // whether a second user must grant destructive changes
	Renew    Opt[int]          `cbor:"renew,omitempty"`    // percent of the servers or managers whose certificates are renewed at a time

	Audit Opt[time.Duration] `cbor:"audit,omitempty" since:"2"` // how long the audit trail keeps what people did
}

func (c *ChangeSettings) apply(tx *Tx) (string, error) {
	m := tx.Maintenance()
	if c.Upkeep != (MaintenanceChange{}) {
		if err := c.Upkeep.Apply(&m); err != nil {
			return "", err
		}
		put(tx, tx.Settings, &Setting{Meta{ID: UpkeepSetting}, encode(m)})
	}
	if c.Approval != nil {
		if err := tx.checkApprovers(*c.Approval); err != nil {
			return "", err
		}
		put(tx, tx.Settings, &Setting{Meta{ID: ApprovalSetting}, encode(ApprovalRule{Required: *c.Approval})})
	}
	if c.Renew != nil {
		if *c.Renew < 1 || *c.Renew > 100 {
			return "", invalidField("renewal.percent", "must lie between 1 and 100")
		}
		put(tx, tx.Settings, &Setting{Meta{ID: RenewalSetting}, encode(RenewalRule{Percent: *c.Renew})})
	}
	if c.Audit != nil {
		r := setting.AuditRule{Keep: *c.Audit}
		if err := r.Check(); err != nil {
			return "", err
		}
		put(tx, tx.Settings, &Setting{Meta{ID: AuditSetting}, encode(r)})
	}
	if tx.object.ID == "" {
		return "", invalidField("settings", "nothing to change was given")
	}
	return tx.object.ID, nil
}

func (c *ChangeSettings) destroys(tx *Tx) string {
	if c.Approval != nil && !*c.Approval && tx.ApprovalRule().Required {
		return "it lets one person alone make destructive changes"
	}
	return ""
}

// checkApprovers returns an error when approvals would be required although there is only
// one user who could grant them. That user could then never switch them off.
func (tx *Tx) checkApprovers(wanted bool) error {
	if !wanted {
		return nil
	}
	n := 0
	for u := range tx.Users.All() {
		if tx.Access(u).May(ClusterWrite) {
			n++
		}
	}
	if n < 2 {
		return Errorf(Conflict, "approvals need two enabled users with the right %s, and there is %d", ClusterWrite, n)
	}
	return nil
}

// Epoch returns the recovery epoch of the cluster.
func (t *tables) Epoch() uint64 { return t.counter(RecoveryEpoch) }

// counter returns the value of a setting that is a number, 0 when it was never set.
func (t *tables) counter(name string) uint64 {
	s, ok := t.Settings.Get(name)
	if !ok {
		return 0
	}
	n, _ := number(s.Value)
	return n
}

// number parses a decimal number.
func number(text []byte) (uint64, bool) {
	n, err := strconv.ParseUint(string(text), 10, 64)
	return n, err == nil
}
