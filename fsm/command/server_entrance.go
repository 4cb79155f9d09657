package command

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"bcm/fsm"
)

// MaxEntrances is the number of entrances that one server may have.
const MaxEntrances = 16

// checkEntrances returns an error for ports that cannot be opened or are in use.
func checkEntrances(tx *fsm.Tx, s *fsm.SesamServer) error {
	if len(s.Entrances) > MaxEntrances {
		return fsm.InvalidField("entrances", "at most %d", MaxEntrances)
	}

	for i, e := range s.Entrances {
		if e.Listen < 1 || e.Listen > 65535 {
			return fsm.InvalidField("entrances", "%d is not a port: it must lie between 1 and 65535", e.Listen)
		}

		if e.To != 0 && !slices.Contains(fsm.DataPorts(), e.To) {
			return fsm.InvalidField("entrances",
				"port %d leads to port %d of the server's host, which is not one of %v; "+
					"leave it out to use the port that the server is registered with",
				e.Listen, e.To, fsm.DataPorts())
		}

		if slices.ContainsFunc(s.Entrances[:i], func(o fsm.Entrance) bool { return o.Listen == e.Listen }) {
			return fsm.InvalidField("entrances", "port %d is named twice", e.Listen)
		}
		if err := checkPort(tx, s, e.Listen); err != nil {
			return err
		}

		if m := loopingManager(tx, s, e); m != "" {
			return fsm.InvalidField("entrances",
				"port %d would lead back to itself, because the server and manager %s are on the "+
					"same host; choose another port",
				e.Listen, m)
		}
	}

	return nil
}

// loopingManager returns the manager on the server's host at which an entrance would lead back to
// itself, "" when there is none.
func loopingManager(tx *fsm.Tx, s *fsm.SesamServer, e fsm.Entrance) string {
	host, port := fsm.SplitPort(fsm.HostPort(s.Address))
	if e.To != 0 {
		port = strconv.Itoa(e.To)
	}
	// the node that connects to it may know the host name as another host
	if port != strconv.Itoa(e.Listen) || s.Via != "" {
		return ""
	}

	for m := range tx.Nodes.By("role", fsm.RoleManager) {
		if managerHost, _ := fsm.SplitPort(m.Addresses.API); managerHost == host {
			return m.Name
		}
	}

	return ""
}

// checkPort returns an error when another server or a manager itself uses the port.
func checkPort(tx *fsm.Tx, s *fsm.SesamServer, port int) error {
	taken := func(by string) error {
		return fsm.TakenField("entrances", "port %d is %s; choose another one", port, by)
	}
	for other := range tx.Servers.All() {
		if other.ID != s.ID &&
			slices.ContainsFunc(other.Entrances, func(e fsm.Entrance) bool { return e.Listen == port }) {
			return taken("an entrance of server " + tx.NodeName(other.ID))
		}
	}

	for m := range tx.Nodes.By("role", fsm.RoleManager) {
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
func checkSNI(tx *fsm.Tx, s *fsm.SesamServer) error {
	if s.SNI == "" {
		return nil
	}
	if !fsm.IsHostName(s.SNI) {
		return fsm.InvalidField("sni", "%q is not a host name in lower case, such as sesam-1.example.org", s.SNI)
	}

	for other := range tx.Servers.All() {
		if other.ID != s.ID && other.SNI == s.SNI {
			return fsm.TakenField("sni", "the name %s belongs to server %s; choose another one",
				s.SNI, tx.NodeName(other.ID))
		}
	}

	return nil
}

// ReportEntrances reports which ports a manager could not open, and which servers demand a login
// from it. The manager sends it when that has changed.
type ReportEntrances struct {
	ID     string         `cbor:"id"`
	Closed map[int]string `cbor:"closed,omitempty"` // reasons by port

	LoginChecks map[string]fsm.LoginCheck `cbor:"login_checks,omitempty" since:"15"` // by the id of the server
}

// Apply implements [fsm.Command].
func (c *ReportEntrances) Apply(tx *fsm.Tx) (string, error) {
	old, err := tx.ReportingNode(c.ID)
	if err != nil {
		return "", err
	}

	n := *old
	n.LoginChecks = maps.Clone(c.LoginChecks)
	n.FailedEntrances = maps.Clone(c.Closed)
	for port, why := range n.FailedEntrances {
		n.FailedEntrances[port] = fsm.Truncate(why, fsm.MaxMessage)
	}

	fsm.Put(tx, tx.Nodes, &n)
	return n.ID, nil
}
