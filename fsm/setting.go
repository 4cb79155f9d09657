package fsm

import (
	"strconv"

	"bcm/fsm/table"
)

// Setting is a named setting of the cluster.
type Setting struct {
	table.Meta        // ID is the name
	Value      []byte `cbor:"value"` // sealed when it is a secret
}

// Names of settings.
const (
	ClusterID     = "cluster.id"
	CACertificate = "ca.certificate" // PEM
	CAKey         = "ca.key"         // sealed
	RecoveryEpoch = "recovery.epoch" // a number in decimal; see [Fence]

	MaintenanceSetting = "maintenance"    // a [MaintenanceSettings]
	ApprovalSetting    = "approval"       // an [ApprovalRule]
	RenewalSetting     = "renewal"        // a [RenewalRule]
	ACMESetting        = "acme"           // a [ACME]
	GossipSetting      = "gossip"         // a [GossipRing]
	AuditSetting       = "audit"          // a [AuditRule]
	BinSetting         = "bin"            // a [BinRule]
	VersionSetting     = "format.version" // a number in decimal; see [View.Version]
)

// SettingSchema describes the table and its indexes.
var SettingSchema = table.Define(table.Schema[Setting]{
	Name: "settings",
	Meta: func(s *Setting) *table.Meta { return &s.Meta },
})

// Setting returns the value of a setting, nil when it has none.
func (t *Tables) Setting(name string) []byte {
	if s, ok := t.Settings.Get(name); ok {
		return s.Value
	}
	return nil
}

// NewTable returns an empty table for these rows.
func (*Setting) NewTable() table.Any { return table.New(SettingSchema) }

// Maintenance returns how often stored data is maintained and checked.
func (t *Tables) Maintenance() MaintenanceSettings {
	m := DefaultMaintenance()
	t.readSetting(MaintenanceSetting, &m)
	return m
}

// ApprovalRule says whether a second user must grant destructive changes.
type ApprovalRule struct {
	Required bool `cbor:"required"`
}

// ApprovalRule returns whether a second user must grant destructive changes.
func (t *Tables) ApprovalRule() ApprovalRule {
	var r ApprovalRule
	t.readSetting(ApprovalSetting, &r)
	return r
}

// RenewalRule says how HTTPS certificates are renewed.
type RenewalRule struct {
	// share of the servers, and of the managers, that are renewed at the same time; at least one
	// node
	Percent int `cbor:"percent"`
}

// RenewalRule returns how HTTPS certificates are renewed.
func (t *Tables) RenewalRule() RenewalRule {
	r := RenewalRule{Percent: 10}
	t.readSetting(RenewalSetting, &r)
	return r
}

// readSetting decodes a setting into to. When the setting was never changed, to keeps its
// defaults.
func (t *Tables) readSetting(name string, to any) {
	s, ok := t.Settings.Get(name)
	if !ok {
		return
	}
	if err := table.Decode(s.Value, to); err != nil {
		panic("fsm: setting " + name + ": " + err.Error()) // the state itself has encoded it
	}
}

// Epoch returns the recovery epoch of the cluster.
func (t *Tables) Epoch() uint64 { return t.NumberSetting(RecoveryEpoch) }

// NumberSetting returns the value of a setting that is a number, 0 when it was never set.
func (t *Tables) NumberSetting(name string) uint64 {
	s, ok := t.Settings.Get(name)
	if !ok {
		return 0
	}

	n, _ := ParseNumber(s.Value)
	return n
}

// ParseNumber parses a decimal number.
func ParseNumber(text []byte) (uint64, bool) {
	n, err := strconv.ParseUint(string(text), 10, 64)
	return n, err == nil
}

// StateCopiesSetting is the name of the setting that holds a [StateCopies].
const StateCopiesSetting = "state.copies"

// StateNamespace is the namespace on storages for copies of the cluster's state. The ids of
// repositories, which are namespaces as well, have no hyphen.
const StateNamespace = "cluster-state"

// StateKeyContext is the context that the private key is sealed for with the cluster key.
const StateKeyContext = "state/key"

// StateCopies returns how the cluster keeps copies of its own state.
func (t *Tables) StateCopies() StateCopies {
	s := DefaultStateCopies()
	t.readSetting(StateCopiesSetting, &s)
	return s
}

// GossipRing returns the keys of the managers' gossip.
func (t *Tables) GossipRing() GossipRing {
	var r GossipRing
	t.readSetting(GossipSetting, &r)
	return r
}

// PutGossipRing stores the keys of the managers' gossip.
func (tx *Tx) PutGossipRing(r GossipRing) {
	Put(tx, tx.Settings, &Setting{table.Meta{ID: GossipSetting}, table.MustEncode(r)})
}

// GenerationSetting is the name of the setting with the cluster's generation, a decimal
// number. See [View.Generation].
const GenerationSetting = "recovery.generation"

// RecoveryAction is the action in the audit row of a recovery.
const RecoveryAction = "cluster.recover"

// Generation identifies the cluster since its last recovery. It is the recovery epoch that
// began then, 0 when there was no recovery. Managers of an older generation are no longer
// members.
func (t *Tables) Generation() uint64 { return t.NumberSetting(GenerationSetting) }
