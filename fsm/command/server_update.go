package command

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bcm/fsm"
)

// UpdateServer changes how a server is reached, and who controls it.
type UpdateServer struct {
	ID          string                   `cbor:"id"`
	IfIndex     uint64                   `cbor:"if_index,omitempty"` // of its node
	Address     fsm.Opt[string]          `cbor:"address,omitempty"`
	Account     fsm.Opt[string]          `cbor:"account,omitempty"`
	Password    fsm.Opt[[]byte]          `cbor:"password,omitempty"` // sealed
	Fingerprint fsm.Opt[string]          `cbor:"fingerprint,omitempty"`
	Via         fsm.Opt[string]          `cbor:"via,omitempty"`
	Mode        fsm.Opt[fsm.ClusterMode] `cbor:"mode,omitempty"`
	Policy      fsm.Opt[fsm.DriftPolicy] `cbor:"policy,omitempty"`
	PassThrough fsm.Opt[bool]            `cbor:"passthrough,omitempty"`
	SNI         fsm.Opt[string]          `cbor:"sni,omitempty"`
	Entrances   fsm.Opt[[]fsm.Entrance]  `cbor:"entrances,omitempty"`

	Accounts fsm.Opt[[]fsm.GroupAccount] `cbor:"accounts,omitempty"` // replaces all of them

	TrustedCA   fsm.Opt[string] `cbor:"trusted_ca,omitempty" since:"15"` // PEM
	TrustedName fsm.Opt[string] `cbor:"trusted_name,omitempty" since:"15"`
	DataPort    fsm.Opt[int]    `cbor:"data_port,omitempty" since:"15"`

	// take over the users, groups and external groups that only the server has
	TakeOver bool `cbor:"take_over,omitempty"`
}

// Apply implements [fsm.Command].
func (c *UpdateServer) Apply(tx *fsm.Tx) (string, error) {
	node, old, err := findServer(tx, c.ID)
	if err != nil {
		return "", err
	}
	if err := fsm.CheckUnchanged(&node.Meta, c.IfIndex); err != nil {
		return "", err
	}

	s := *old
	via := s.Via
	fsm.SetIfGiven(&s.Address, c.Address)
	fsm.SetIfGiven(&s.Account, c.Account)

	if c.Password != nil {
		s.Password = *c.Password
		s.LoginIndex = tx.Index
	}

	fsm.SetIfGiven(&s.Policy, c.Policy)
	fsm.SetIfGiven(&s.PassThrough, c.PassThrough)
	fsm.SetIfGiven(&s.Mode, c.Mode)
	fsm.SetIfGiven(&via, c.Via)

	if err := cmp.Or(c.setTrust(tx, &s), checkServer(tx, &s, via)); err != nil {
		return "", err
	}
	if err := c.checkLoginChange(tx, old, &s, node.Name); err != nil {
		return "", err
	}
	if err := cmp.Or(c.changeAccess(tx, &s), c.guardPasswords(tx, old, &s)); err != nil {
		return "", err
	}

	if err := checkModeAndPolicy(&s); err != nil {
		return "", err
	}

	if s.Mode != old.Mode || s.Policy != old.Policy || c.TakeOver {
		if err := c.changeMode(tx, old, &s, node.Name); err != nil {
			return "", err
		}
	}

	tx.Detail = c.describe(tx, old, &s)
	n := *node
	if err := followConnection(tx, &n, old, &s); err != nil {
		return "", err
	}

	if s.Address != old.Address {
		s.SecretVersions = nil // the new address may lead to another server
	}

	fsm.Put(tx, tx.Servers, &s)
	n.Addresses.API = fsm.HostPort(s.Address)
	fsm.Put(tx, tx.Nodes, &n)

	return n.ID, nil
}

// checkModeAndPolicy returns an error for an unknown cluster mode or drift policy.
func checkModeAndPolicy(s *fsm.SesamServer) error {
	modes := []fsm.ClusterMode{fsm.Standalone, fsm.Managed}
	if !slices.Contains(modes, s.Mode) {
		return fsm.NotOneOf("cluster_mode", s.Mode, modes)
	}

	policies := []fsm.DriftPolicy{fsm.RepairDrift, fsm.ReportDrift, fsm.AdoptDrift}
	if !slices.Contains(policies, s.Policy) {
		return fsm.NotOneOf("drift_policy", s.Policy, policies)
	}

	return nil
}

// describe lists the changes of a server, for the audit row.
func (c *UpdateServer) describe(tx *fsm.Tx, old, s *fsm.SesamServer) string {
	var all []string
	compare := func(field string, oldValue, newValue any) {
		before := strings.Trim(fmt.Sprint(oldValue), "[]")
		after := strings.Trim(fmt.Sprint(newValue), "[]")
		if before != after {
			all = append(all, fmt.Sprintf("%s %s → %s", field, cmp.Or(before, "none"), cmp.Or(after, "none")))
		}
	}

	compare("cluster mode", old.Mode, s.Mode)
	compare("drift", old.Policy, s.Policy)
	compare("address", old.Address, s.Address)
	compare("account", old.Account, s.Account)
	compare("trusted certificate", old.Fingerprint, s.Fingerprint)
	compare("trusted name", old.TrustedCA.Name, s.TrustedCA.Name)
	compare("data port", old.DataPort, s.DataPort)
	compare("via", tx.NodeName(old.Via), tx.NodeName(s.Via))
	compare("pass-through", old.PassThrough, s.PassThrough)
	compare("name in TLS", old.SNI, s.SNI)
	compare("entrances", old.Entrances, s.Entrances)
	compare("accounts of groups", describeAccounts(tx.Tables, old.Accounts), describeAccounts(tx.Tables, s.Accounts))

	if s.TrustedCA.PEM != old.TrustedCA.PEM {
		all = append(all, "trusted CA")
	}
	if c.Password != nil {
		all = append(all, "password")
	}

	for _, a := range s.Accounts {
		if a.PasswordIndex == tx.Index {
			all = append(all, "password of "+a.Account)
		}
	}

	return strings.Join(all, ", ")
}

// checkLoginChange returns an error when a user without the rights of the cluster's account
// would change where its password is sent, or which other accounts the cluster uses there.
func (c *UpdateServer) checkLoginChange(tx *fsm.Tx, old, s *fsm.SesamServer, name string) error {
	by := tx.AuthorUser()
	sameTrust := s.Fingerprint == old.Fingerprint && s.TrustedCA == old.TrustedCA
	sameHost := s.Address == old.Address && sameTrust && s.Via == old.Via
	sameAccounts := c.Accounts == nil && s.Account == old.Account
	if by == nil || (sameHost && sameAccounts) {
		return nil
	}

	return tx.Access(by).NeedClusterAccount(name)
}

// changeAccess changes the entrances, the host name and the group accounts of a server.
// Entrances that the command does not set are not checked again, because a manager may have
// taken one of their ports since.
func (c *UpdateServer) changeAccess(tx *fsm.Tx, s *fsm.SesamServer) error {
	if c.SNI != nil {
		s.SNI = *c.SNI
		if err := checkSNI(tx, s); err != nil {
			return err
		}
	}

	if c.Accounts != nil {
		if err := setAccounts(tx, s, *c.Accounts); err != nil {
			return err
		}
	}

	if c.Entrances == nil {
		return nil
	}

	s.Entrances = slices.Clone(*c.Entrances)
	return checkEntrances(tx, s)
}

// changeMode makes a server managed or standalone, sets what happens to drift, and takes
// over what the server has. All of this affects users, and needs the right to change them.
func (c *UpdateServer) changeMode(tx *fsm.Tx, old, s *fsm.SesamServer, name string) error {
	if by := tx.AuthorUser(); by != nil {
		if err := tx.Access(by).Need(fsm.UsersWrite, "server "+name); err != nil {
			return err
		}
	}

	if s.Mode == fsm.Standalone && c.TakeOver {
		return fsm.InvalidField("take_over", "is only possible for a managed server, and this one is standalone")
	}
	if s.Mode != old.Mode {
		s.Sync, s.SecretVersions = fsm.SyncState{}, nil
	}

	if s.Mode == fsm.Standalone {
		cancelOrders(tx, s.ID, "sync", "change") // a server that was standalone has no orders
		return nil
	}

	if s.Mode == old.Mode && !c.TakeOver {
		return nil
	}

	if !old.Reachable() {
		return fsm.Errorf(fsm.Conflict,
			"the server cannot be managed until the cluster can read its users and groups: %s",
			whyUnreachable(old))
	}

	if s.Mode != old.Mode && !hasPairings(tx) {
		tx.SetObject(tx.Nodes.Name(), s.ID, name)
		markUnsentPasswords(tx, s)
	}

	if c.TakeOver { // this requests a new report, which has the objects created since the last one
		s.Sync.TakingOver, s.LoginIndex = true, tx.Index
		return takeOver(tx, s)
	}

	return nil
}

func whyUnreachable(s *fsm.SesamServer) string {
	if s.Error != "" {
		return s.Error
	}
	return "nobody has looked at it yet"
}
