package fsm

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"bcm/fsm/check"
	"bcm/fsm/errcode"
	"bcm/fsm/remote"
)

// UpdateServer changes how a server is reached, and who controls it.
type UpdateServer struct {
	ID          string           `cbor:"id"`
	IfIndex     uint64           `cbor:"if_index,omitempty"` // of its node
	Address     Opt[string]      `cbor:"address,omitempty"`
	Account     Opt[string]      `cbor:"account,omitempty"`
	Password    Opt[[]byte]      `cbor:"password,omitempty"` // sealed
	Fingerprint Opt[string]      `cbor:"fingerprint,omitempty"`
	Via         Opt[string]      `cbor:"via,omitempty"`
	Mode        Opt[ClusterMode] `cbor:"mode,omitempty"`
	Policy      Opt[DriftPolicy] `cbor:"policy,omitempty"`
	PassThrough Opt[bool]        `cbor:"passthrough,omitempty"`
	SNI         Opt[string]      `cbor:"sni,omitempty"`
	Entrances   Opt[[]Entrance]  `cbor:"entrances,omitempty"`

	Accounts Opt[[]GroupAccount] `cbor:"accounts,omitempty"` // replaces all of them

	TakeOver bool `cbor:"take_over,omitempty"` // take over the users, groups and external groups that only the server has
}

func (c *UpdateServer) apply(tx *Tx) (string, error) {
	node, old, err := tx.server(c.ID)
	if err != nil {
		return "", err
	}
	if err := checkUnchanged(&node.Meta, c.IfIndex); err != nil {
		return "", err
	}
	s := *old
	via := s.Via
	set(&s.Address, c.Address)
	set(&s.Account, c.Account)
	if set(&s.Password, c.Password); c.Password != nil {
		s.Said = tx.Index
	}
	set(&s.Fingerprint, c.Fingerprint)
	set(&s.Policy, c.Policy)
	set(&s.PassThrough, c.PassThrough)
	set(&s.Mode, c.Mode)
	set(&via, c.Via)
	if err := tx.checkServer(&s, via); err != nil {
		return "", err
	}
	if err := c.checkRedirect(tx, old, &s, node.Name); err != nil {
		return "", err
	}
	if err := c.changeAccess(tx, &s); err != nil {
		return "", err
	}
	if !slices.Contains([]ClusterMode{Standalone, Managed}, s.Mode) {
		return "", errcode.NotOneOf("cluster_mode", s.Mode, []ClusterMode{Standalone, Managed})
	}
	if !slices.Contains([]DriftPolicy{Repair, ReportOnly, Adopt}, s.Policy) {
		return "", errcode.NotOneOf("drift_policy", s.Policy, []DriftPolicy{Repair, ReportOnly, Adopt})
	}
	if s.Mode != old.Mode || s.Policy != old.Policy || c.TakeOver {
		if err := c.changeMode(tx, old, &s, node.Name); err != nil {
			return "", err
		}
	}
	tx.detail = c.describe(tx, old, &s)
	n := *node
	if s.Fingerprint != old.Fingerprint {
		if err := tx.trust(&n, &s); err != nil {
			return "", err
		}
	}
	if s.Address != old.Address {
		s.Secrets = nil // it may be another one
	}
	put(tx, tx.Servers, &s)
	n.Addresses.API = remote.HostOf(s.Address)
	put(tx, tx.Nodes, &n)
	return n.ID, nil
}

// describe says what a change has changed in a server, for the audit row.
func (c *UpdateServer) describe(tx *Tx, old, s *SesamServer) string {
	var all []string
	for _, is := range []struct {
		what    string
		was, is any
	}{
		{"cluster mode", old.Mode, s.Mode}, {"drift", old.Policy, s.Policy}, {"address", old.Address, s.Address}, {"account", old.Account, s.Account},
		{"trusted certificate", old.Fingerprint, s.Fingerprint}, {"via", tx.nodeName(old.Via), tx.nodeName(s.Via)}, {"pass-through", old.PassThrough, s.PassThrough},
		{"name in TLS", old.SNI, s.SNI}, {"entrances", old.Entrances, s.Entrances},
		{"accounts of groups", tx.accountsText(old.Accounts), tx.accountsText(s.Accounts)},
	} {
		if was, now := strings.Trim(fmt.Sprint(is.was), "[]"), strings.Trim(fmt.Sprint(is.is), "[]"); was != now {
			all = append(all, fmt.Sprintf("%s %s → %s", is.what, cmp.Or(was, "none"), cmp.Or(now, "none")))
		}
	}
	if c.Password != nil {
		all = append(all, "password")
	}
	for _, a := range s.Accounts {
		if a.Said == tx.Index {
			all = append(all, "password of "+a.Account)
		}
	}
	return strings.Join(all, ", ")
}

// checkRedirect returns an error when a user without the rights of the cluster's account
// would change where its password is sent, or which other accounts the cluster uses there.
func (c *UpdateServer) checkRedirect(tx *Tx, old, s *SesamServer, name string) error {
	by := tx.user()
	if by == nil || c.Accounts == nil && s.Address == old.Address && s.Account == old.Account && s.Fingerprint == old.Fingerprint && s.Via == old.Via {
		return nil
	}
	return tx.Access(by).NeedAccount(name)
}

// changeAccess changes the entrances, the host name and the group accounts of a server.
// Entrances that the command does not set are not checked again, because a manager may have
// taken one of their ports since.
func (c *UpdateServer) changeAccess(tx *Tx, s *SesamServer) error {
	if c.SNI != nil {
		s.SNI = *c.SNI
		if err := tx.checkSNI(s); err != nil {
			return err
		}
	}
	if c.Accounts != nil {
		if err := tx.setAccounts(s, *c.Accounts); err != nil {
			return err
		}
	}
	if c.Entrances == nil {
		return nil
	}
	s.Entrances = slices.Clone(*c.Entrances)
	return tx.checkEntrances(s)
}

// changeMode makes a server managed or standalone, sets what happens to drift, and takes
// over what the server has. All of this affects users, and needs the right to change them.
func (c *UpdateServer) changeMode(tx *Tx, old, s *SesamServer, name string) error {
	if by := tx.user(); by != nil {
		if err := tx.Access(by).Need(UsersWrite, "server "+name); err != nil {
			return err
		}
	}
	if s.Mode == Standalone && c.TakeOver {
		return invalidField("take_over", "is only possible for a managed server, and this one is standalone")
	}
	if s.Mode != old.Mode {
		s.Sync, s.Secrets = SyncState{}, nil
	}
	if s.Mode == Standalone {
		tx.cancelOrders(s.ID, "sync") // there are none when it was standalone before
		return nil
	}
	if s.Mode == old.Mode && !c.TakeOver {
		return nil
	}
	if !old.Reachable() {
		return Errorf(Conflict, "the server cannot be managed until the cluster can read its users and groups: %s", whyUnreachable(old))
	}
	if c.TakeOver { // the next look, which this requests, finds what was created since the last one
		s.Sync.Taking, s.Said = true, tx.Index
		return tx.takeOver(s)
	}
	return nil
}

func whyUnreachable(s *SesamServer) string {
	if s.Error != "" {
		return s.Error
	}
	return "nobody has looked at it yet"
}

const maxEntrances = 16 // of one server

// checkEntrances returns an error for ports that cannot be opened or are in use.
func (tx *Tx) checkEntrances(s *SesamServer) error {
	if len(s.Entrances) > maxEntrances {
		return invalidField("entrances", "at most %d", maxEntrances)
	}
	for i, e := range s.Entrances {
		if e.Listen < 1 || e.Listen > 65535 {
			return invalidField("entrances", "%d is not a port: it must lie between 1 and 65535", e.Listen)
		}
		if e.To != 0 && !slices.Contains(remote.DataPorts(), e.To) {
			return invalidField("entrances", "port %d leads to port %d of the server's host, which is not one of %v; "+
				"leave it out to use the port that the server is registered with", e.Listen, e.To, remote.DataPorts())
		}
		if slices.ContainsFunc(s.Entrances[:i], func(o Entrance) bool { return o.Listen == e.Listen }) {
			return invalidField("entrances", "port %d is named twice", e.Listen)
		}
		if err := tx.checkPort(s, e.Listen); err != nil {
			return err
		}
		if m := tx.loopsTo(s, e); m != "" {
			return invalidField("entrances", "port %d would lead back to itself, because the server and manager %s are on the same host; choose another port", e.Listen, m)
		}
	}
	return nil
}

// loopsTo returns the manager on the server's host at which an entrance would lead back to
// itself, "" when there is none.
func (tx *Tx) loopsTo(s *SesamServer, e Entrance) string {
	host, port := remote.SplitPort(remote.HostOf(s.Address))
	if e.To != 0 {
		port = strconv.Itoa(e.To)
	}
	if port != strconv.Itoa(e.Listen) || s.Via != "" { // the node that connects to it may know the host name as another host
		return ""
	}
	for m := range tx.Nodes.By("role", RoleManager) {
		if its, _ := remote.SplitPort(m.Addresses.API); its == host {
			return m.Name
		}
	}
	return ""
}

// checkPort returns an error when another server or a manager itself uses the port.
func (tx *Tx) checkPort(s *SesamServer, port int) error {
	taken := func(by string) error {
		return errcode.TakenField("entrances", "port %d is %s; choose another one", port, by)
	}
	for other := range tx.Servers.All() {
		if other.ID != s.ID && slices.ContainsFunc(other.Entrances, func(e Entrance) bool { return e.Listen == port }) {
			return taken("an entrance of server " + tx.nodeName(other.ID))
		}
	}
	for m := range tx.Nodes.By("role", RoleManager) {
		a := m.Addresses
		for _, own := range []string{a.API, a.Member, a.Gossip, a.Sesam} {
			if strings.HasSuffix(own, ":"+strconv.Itoa(port)) {
				return taken("one of manager " + m.Name + " itself")
			}
		}
	}
	return nil
}

// checkSNI returns an error for a name that no client can send, or that belongs to another
// server.
func (tx *Tx) checkSNI(s *SesamServer) error {
	if s.SNI == "" {
		return nil
	}
	if !remote.IsHostName(s.SNI) {
		return invalidField("sni", "%q is not a host name in lower case, such as sesam-1.example.org", s.SNI)
	}
	for other := range tx.Servers.All() {
		if other.ID != s.ID && other.SNI == s.SNI {
			return errcode.TakenField("sni", "the name %s belongs to server %s; choose another one", s.SNI, tx.nodeName(other.ID))
		}
	}
	return nil
}

// ReportEntrances reports which ports a manager could not open. The manager sends it when
// that has changed.
type ReportEntrances struct {
	ID     string         `cbor:"id"`
	Closed map[int]string `cbor:"closed,omitempty"` // reasons by port
}

func (c *ReportEntrances) apply(tx *Tx) (string, error) {
	old, err := tx.reportingNode(c.ID)
	if err != nil {
		return "", err
	}
	n := *old
	n.Closed = maps.Clone(c.Closed)
	for port, why := range n.Closed {
		n.Closed[port] = check.Truncate(why, maxMessage)
	}
	put(tx, tx.Nodes, &n)
	return n.ID, nil
}
