package sesamcmd

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/check"
	"bcm/fsm/command/certcmd"
	"bcm/fsm/errcode"
	"bcm/fsm/grid"
	"bcm/fsm/remote"
	"bcm/fsm/run"
	"bcm/fsm/sesamstate"
)

// trustCertificate records that a server shows another certificate. It may come from elsewhere, or
// it may be one that the cluster installed without getting the report, because the order was
// cancelled after its node was lost. In the latter case, it is renewed as usual.
func trustCertificate(tx *fsm.Tx, n *grid.Node, s *sesamstate.SesamServer) error {
	for j := range tx.Jobs.By("certify", s.ID) {
		return fsm.Errorf(fsm.Conflict,
			"server %s is getting another certificate; wait until that has ended, or cancel job %s if it cannot start",
			n.Name, j.ID)
	}

	s.Pair, n.NotAfter = grid.PairState{}, 0
	for _, is := range slices.Collect(tx.Certificates.By("node", s.ID)) {
		if is.Kind == grid.HTTPSCertificate && is.Fingerprint == s.Fingerprint {
			cert := *is
			cert.InstalledAt, cert.Error = tx.At, ""
			fsm.Put(tx, tx.Certificates, &cert)
			s.Pair.Certificate, n.NotAfter = cert.ID, cert.NotAfter
		}
	}

	certcmd.DropPairs(tx, s.ID, s.Pair.Certificate)
	return nil
}

// UpdateServer changes how a server is reached, and who controls it.
type UpdateServer struct {
	ID          string                          `cbor:"id"`
	IfIndex     uint64                          `cbor:"if_index,omitempty"` // of its node
	Address     fsm.Opt[string]                 `cbor:"address,omitempty"`
	Account     fsm.Opt[string]                 `cbor:"account,omitempty"`
	Password    fsm.Opt[[]byte]                 `cbor:"password,omitempty"` // sealed
	Fingerprint fsm.Opt[string]                 `cbor:"fingerprint,omitempty"`
	Via         fsm.Opt[string]                 `cbor:"via,omitempty"`
	Mode        fsm.Opt[sesamstate.ClusterMode] `cbor:"mode,omitempty"`
	Policy      fsm.Opt[sesamstate.DriftPolicy] `cbor:"policy,omitempty"`
	PassThrough fsm.Opt[bool]                   `cbor:"passthrough,omitempty"`
	SNI         fsm.Opt[string]                 `cbor:"sni,omitempty"`
	Entrances   fsm.Opt[[]fsm.Entrance]         `cbor:"entrances,omitempty"`

	Accounts fsm.Opt[[]sesamstate.GroupAccount] `cbor:"accounts,omitempty"` // replaces all of them

	// take over the users, groups and external groups that only the server has
	TakeOver bool `cbor:"take_over,omitempty"`
}

func (c *UpdateServer) Apply(tx *fsm.Tx) (string, error) {
	node, old, err := FindServer(tx, c.ID)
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

	if fsm.SetIfGiven(&s.Password, c.Password); c.Password != nil {
		s.Said = tx.Index
	}

	fsm.SetIfGiven(&s.Fingerprint, c.Fingerprint)
	fsm.SetIfGiven(&s.Policy, c.Policy)
	fsm.SetIfGiven(&s.PassThrough, c.PassThrough)
	fsm.SetIfGiven(&s.Mode, c.Mode)
	fsm.SetIfGiven(&via, c.Via)

	if err := checkServer(tx, &s, via); err != nil {
		return "", err
	}
	if err := c.checkRedirect(tx, old, &s, node.Name); err != nil {
		return "", err
	}
	if err := c.changeAccess(tx, &s); err != nil {
		return "", err
	}

	if !slices.Contains([]sesamstate.ClusterMode{sesamstate.Standalone, sesamstate.Managed}, s.Mode) {
		return "", errcode.NotOneOf("cluster_mode", s.Mode, []sesamstate.ClusterMode{
			sesamstate.Standalone,
			sesamstate.Managed,
		})
	}

	if !slices.Contains(
		[]sesamstate.DriftPolicy{sesamstate.Repair, sesamstate.ReportOnly, sesamstate.Adopt},
		s.Policy,
	) {
		return "", errcode.NotOneOf("drift_policy", s.Policy, []sesamstate.DriftPolicy{
			sesamstate.Repair,
			sesamstate.ReportOnly,
			sesamstate.Adopt,
		})
	}

	if s.Mode != old.Mode || s.Policy != old.Policy || c.TakeOver {
		if err := c.changeMode(tx, old, &s, node.Name); err != nil {
			return "", err
		}
	}

	tx.Detail = c.describe(tx, old, &s)
	n := *node
	if s.Fingerprint != old.Fingerprint {
		if err := trustCertificate(tx, &n, &s); err != nil {
			return "", err
		}
	}

	if s.Address != old.Address {
		s.Secrets = nil // it may be another one
	}

	fsm.Put(tx, tx.Servers, &s)
	n.Addresses.API = remote.HostOf(s.Address)
	fsm.Put(tx, tx.Nodes, &n)

	return n.ID, nil
}

// describe says what a change has changed in a server, for the audit row.
func (c *UpdateServer) describe(tx *fsm.Tx, old, s *sesamstate.SesamServer) string {
	var all []string
	for _, is := range []struct {
		what    string
		was, is any
	}{
		{"cluster mode", old.Mode, s.Mode},
		{"drift", old.Policy, s.Policy},
		{"address", old.Address, s.Address},
		{"account", old.Account, s.Account},
		{
			what: "trusted certificate",
			was:  old.Fingerprint,
			is:   s.Fingerprint,
		},
		{"via", tx.NodeName(old.Via), tx.NodeName(s.Via)},
		{"pass-through", old.PassThrough, s.PassThrough},
		{"name in TLS", old.SNI, s.SNI},
		{"entrances", old.Entrances, s.Entrances},
		{"accounts of groups", accountsText(tx.Tables, old.Accounts), accountsText(tx.Tables, s.Accounts)},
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
func (c *UpdateServer) checkRedirect(tx *fsm.Tx, old, s *sesamstate.SesamServer, name string) error {
	by := tx.AuthorUser()
	if by == nil ||
		c.Accounts == nil &&
			s.Address == old.Address &&
			s.Account == old.Account &&
			s.Fingerprint == old.Fingerprint &&
			s.Via == old.Via {
		return nil
	}

	return tx.Access(by).NeedAccount(name)
}

// changeAccess changes the entrances, the host name and the group accounts of a server.
// Entrances that the command does not set are not checked again, because a manager may have
// taken one of their ports since.
func (c *UpdateServer) changeAccess(tx *fsm.Tx, s *sesamstate.SesamServer) error {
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
func (c *UpdateServer) changeMode(tx *fsm.Tx, old, s *sesamstate.SesamServer, name string) error {
	if by := tx.AuthorUser(); by != nil {
		if err := tx.Access(by).Need(access.UsersWrite, "server "+name); err != nil {
			return err
		}
	}

	if s.Mode == sesamstate.Standalone && c.TakeOver {
		return errcode.InvalidField("take_over", "is only possible for a managed server, and this one is standalone")
	}
	if s.Mode != old.Mode {
		s.Sync, s.Secrets = fsm.SyncState{}, nil
	}

	if s.Mode == sesamstate.Standalone {
		CancelOrders(tx, s.ID, "sync") // there are none when it was standalone before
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

	if c.TakeOver { // the next look, which this requests, finds what was created since the last one
		s.Sync.Taking, s.Said = true, tx.Index
		return takeOver(tx, s)
	}

	return nil
}

func whyUnreachable(s *sesamstate.SesamServer) string {
	if s.Error != "" {
		return s.Error
	}
	return "nobody has looked at it yet"
}

const MaxEntrances = 16 // of one server

// checkEntrances returns an error for ports that cannot be opened or are in use.
func checkEntrances(tx *fsm.Tx, s *sesamstate.SesamServer) error {
	if len(s.Entrances) > MaxEntrances {
		return errcode.InvalidField("entrances", "at most %d", MaxEntrances)
	}

	for i, e := range s.Entrances {
		if e.Listen < 1 || e.Listen > 65535 {
			return errcode.InvalidField("entrances", "%d is not a port: it must lie between 1 and 65535", e.Listen)
		}

		if e.To != 0 && !slices.Contains(remote.DataPorts(), e.To) {
			return errcode.InvalidField("entrances",
				"port %d leads to port %d of the server's host, which is not one of %v; "+
					"leave it out to use the port that the server is registered with",
				e.Listen, e.To, remote.DataPorts())
		}

		if slices.ContainsFunc(s.Entrances[:i], func(o fsm.Entrance) bool { return o.Listen == e.Listen }) {
			return errcode.InvalidField("entrances", "port %d is named twice", e.Listen)
		}
		if err := checkPort(tx, s, e.Listen); err != nil {
			return err
		}

		if m := loopsTo(tx, s, e); m != "" {
			return errcode.InvalidField("entrances",
				"port %d would lead back to itself, because the server and manager %s are on the "+
					"same host; choose another port",
				e.Listen, m)
		}
	}

	return nil
}

// loopsTo returns the manager on the server's host at which an entrance would lead back to
// itself, "" when there is none.
func loopsTo(tx *fsm.Tx, s *sesamstate.SesamServer, e fsm.Entrance) string {
	host, port := remote.SplitPort(remote.HostOf(s.Address))
	if e.To != 0 {
		port = strconv.Itoa(e.To)
	}
	// the node that connects to it may know the host name as another host
	if port != strconv.Itoa(e.Listen) || s.Via != "" {
		return ""
	}

	for m := range tx.Nodes.By("role", grid.RoleManager) {
		if its, _ := remote.SplitPort(m.Addresses.API); its == host {
			return m.Name
		}
	}

	return ""
}

// checkPort returns an error when another server or a manager itself uses the port.
func checkPort(tx *fsm.Tx, s *sesamstate.SesamServer, port int) error {
	taken := func(by string) error {
		return errcode.TakenField("entrances", "port %d is %s; choose another one", port, by)
	}
	for other := range tx.Servers.All() {
		if other.ID != s.ID &&
			slices.ContainsFunc(other.Entrances, func(e fsm.Entrance) bool { return e.Listen == port }) {
			return taken("an entrance of server " + tx.NodeName(other.ID))
		}
	}

	for m := range tx.Nodes.By("role", grid.RoleManager) {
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
func checkSNI(tx *fsm.Tx, s *sesamstate.SesamServer) error {
	if s.SNI == "" {
		return nil
	}
	if !remote.IsHostName(s.SNI) {
		return errcode.InvalidField("sni", "%q is not a host name in lower case, such as sesam-1.example.org", s.SNI)
	}

	for other := range tx.Servers.All() {
		if other.ID != s.ID && other.SNI == s.SNI {
			return errcode.TakenField("sni", "the name %s belongs to server %s; choose another one",
				s.SNI, tx.NodeName(other.ID))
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

func (c *ReportEntrances) Apply(tx *fsm.Tx) (string, error) {
	old, err := tx.ReportingNode(c.ID)
	if err != nil {
		return "", err
	}

	n := *old
	n.Closed = maps.Clone(c.Closed)
	for port, why := range n.Closed {
		n.Closed[port] = check.Truncate(why, run.MaxMessage)
	}

	fsm.Put(tx, tx.Nodes, &n)
	return n.ID, nil
}
