package command

import (
	"slices"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// PutSetting sets the value of a setting.
type PutSetting struct {
	Name  string `cbor:"name"`
	Value []byte `cbor:"value"`
}

// Apply refuses settings that are fixed, or that have a command of their own.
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
	case fsm.MaintenanceSetting, fsm.ApprovalSetting, fsm.RenewalSetting, fsm.AuditSetting:
		return "", fsm.Errorf(fsm.Denied, "setting %s cannot be replaced as a whole; change its fields", c.Name)
	case fsm.ACMESetting, fsm.GossipSetting, fsm.VersionSetting, fsm.UnlistedSetting:
		return "", fsm.Errorf(fsm.Denied, "only the managers themselves change setting %s", c.Name)
	case fsm.RotationSetting, fsm.ConsoleSetting:
		if !tx.ReplaysBefore(11) {
			return "", fsm.Errorf(fsm.Denied, "setting %s has a command of its own", c.Name)
		}
	case fsm.BinSetting, fsm.BalanceSetting, fsm.GivenUpMovesSetting, fsm.ZoneSetting:
		if !tx.ReplaysBefore(14) {
			return "", fsm.Errorf(fsm.Denied, "setting %s has a command of its own", c.Name)
		}
	case fsm.ClockSetting:
		if !tx.ReplaysBefore(9) {
			return "", fsm.Errorf(fsm.Denied, "only the managers themselves change setting %s", c.Name)
		}
	case "":
		return "", fsm.InvalidField("name", "must not be empty")
	}

	fsm.Put(tx, tx.Settings, &fsm.Setting{ID: c.Name, Value: c.Value})
	return c.Name, nil
}

// ChangeSettings changes the settings that it names.
type ChangeSettings struct {
	Maintenance fsm.MaintenanceChange `cbor:"upkeep,omitzero"`
	// whether a second user must grant destructive changes
	Approval fsm.Opt[bool] `cbor:"approval,omitempty"`
	// percent of the servers or managers whose certificates are renewed at a time
	RenewalPercent fsm.Opt[int] `cbor:"renew,omitempty"`

	// how long the audit trail keeps the actions of users
	Audit fsm.Opt[time.Duration] `cbor:"audit,omitempty" since:"2"`

	Bin         *fsm.BinRule  `cbor:"bin,omitempty" since:"14"`
	Zone        *fsm.Zone     `cbor:"zone,omitempty" since:"14"`
	AutoBalance fsm.Opt[bool] `cbor:"auto_balance,omitempty" since:"14"`

	Console      *fsm.Console `cbor:"console,omitempty" since:"11"`
	DropPasskeys bool         `cbor:"drop_passkeys,omitempty" since:"11"` // the console may leave their domain
}

// Apply implements [fsm.Command].
func (c *ChangeSettings) Apply(tx *fsm.Tx) (string, error) {
	if c.Zone != nil {
		tx.SetZone(*c.Zone)
	}

	m := tx.Maintenance()
	if c.Maintenance != (fsm.MaintenanceChange{}) {
		if err := c.Maintenance.Apply(&m); err != nil {
			return "", err
		}
		fsm.Put(tx, tx.Settings, &fsm.Setting{ID: fsm.MaintenanceSetting, Value: table.MustEncode(m)})
	}

	if c.Approval != nil {
		if err := checkApprovers(tx, *c.Approval); err != nil {
			return "", err
		}

		fsm.Put(tx, tx.Settings, &fsm.Setting{
			ID:    fsm.ApprovalSetting,
			Value: table.MustEncode(fsm.ApprovalRule{Required: *c.Approval}),
		})
	}

	if c.RenewalPercent != nil {
		if *c.RenewalPercent < 1 || *c.RenewalPercent > 100 {
			return "", fsm.InvalidField("renewal.percent", "must lie between 1 and 100")
		}

		fsm.Put(tx, tx.Settings, &fsm.Setting{
			ID:    fsm.RenewalSetting,
			Value: table.MustEncode(fsm.RenewalRule{Percent: *c.RenewalPercent}),
		})
	}

	if c.Audit != nil {
		r := fsm.AuditRule{Keep: *c.Audit}
		if err := r.Check(); err != nil {
			return "", err
		}
		fsm.Put(tx, tx.Settings, &fsm.Setting{ID: fsm.AuditSetting, Value: table.MustEncode(r)})
	}

	if c.Bin != nil {
		if err := c.Bin.Check(); err != nil {
			return "", err
		}
		putSetting(tx, fsm.BinSetting, table.MustEncode(c.Bin))
	}

	if c.AutoBalance != nil {
		setAutoBalance(tx, *c.AutoBalance)
	}

	if c.Console != nil {
		if err := c.checkPasskeys(tx); err != nil {
			return "", err
		}
		putSetting(tx, fsm.ConsoleSetting, table.MustEncode(c.Console))
	}

	if tx.Object.ID == "" {
		return "", fsm.InvalidField("settings", "nothing to change was given")
	}

	return tx.Object.ID, nil
}

// checkPasskeys refuses a domain at which passkeys would stop working, unless the author has accepted that.
func (c *ChangeSettings) checkPasskeys(tx *fsm.Tx) error {
	n, old := 0, tx.Console().Domain
	for l := range tx.Logins.All() {
		if slices.ContainsFunc(l.Factors, func(f fsm.Factor) bool { return f.Type == fsm.Passkey && f.Domain == old }) {
			n++
		}
	}

	if n == 0 || c.Console.Domain == old || c.DropPasskeys {
		return nil
	}

	return fsm.Errorf(fsm.Conflict, "the passkeys of %s belong to the domain %s, and would stop working; "+
		"keep the console's URLs in that domain, or force the change", fsm.Plural(n, "user"), old)
}

// checkApprovers returns an error when approvals would be required although there is only
// one user who could grant them. That user could then never switch them off.
func checkApprovers(tx *fsm.Tx, wanted bool) error {
	if !wanted {
		return nil
	}

	n := 0
	for u := range tx.Users.All() {
		if tx.Access(u).May(fsm.ClusterWrite) {
			n++
		}
	}

	if n < 2 {
		return fsm.Errorf(fsm.Conflict, "approvals need two enabled users with the right %s, and there is %d",
			fsm.ClusterWrite, n)
	}

	return nil
}
