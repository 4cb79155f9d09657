package health

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strings"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/table"
)

// manyDropOuts is more than a repair of a host or a switch causes.
const manyDropOuts = 5

// checkNetwork reports faults that a node's status doesn't show.
func (a *collector) checkNetwork() {
	advertisers := make(map[string][]string)
	for n := range a.View.Nodes.All() {
		if address := contactAddress(n); address != "" {
			advertisers[address] = append(advertisers[address], n.Name)
		}
	}

	for n := range a.View.Nodes.All() {
		names := advertisers[contactAddress(n)]
		p := problem{severity: warning, kind: alerttype.NodeDegraded, impact: ImpactAtRisk}

		switch {
		case n.Mode == fsm.Maintenance:
			continue
		case len(names) > 1 && n.Name == slices.Min(names):
			slices.Sort(names)
			p.harm = "Other nodes may not reach " + joinNames(names)
			p.cause = "They advertise the same address, " + contactAddress(n)
			p.nextStep = "Set advertise_host on each to the address at which others reach it, and restart it"
		case n.DropOuts.Count >= manyDropOuts && n.DropOuts.LastsAt(table.At(a.Now)):
			p.since = n.DropOuts.First
			p.harm = n.Name + " keeps dropping out, which interrupts its work"
			p.cause = fmt.Sprintf("It has gone offline %d times since %s", n.DropOuts.Count, a.formatTime(p.since))
			p.nextStep = "Check its log for crashes, and the network between it and each manager"
		default:
			continue
		}

		p.object = model.ObjectOf(a.View.Nodes.Name(), n.ID, n.Name)
		id := fsm.AlertID(string(p.kind), p.object.Kind, n.ID)
		if !slices.ContainsFunc(a.items, func(other Alert) bool { return other.ID == id }) {
			a.add(p)
		}
	}
}

// contactAddress returns the address at which other hosts connect to a running node, or "".
func contactAddress(n *fsm.Node) string {
	address := cmp.Or(n.Addresses.Member, n.Addresses.Storage)
	if address == "" || !n.Up() || n.Mode == fsm.Maintenance {
		return ""
	}

	if isLocalOnly(address) {
		return ""
	}

	return address
}

// isLocalOnly reports whether an address is that of a trial, which no other host can use.
func isLocalOnly(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	isSimulated := strings.HasSuffix(host, ".invalid")

	return isSimulated || net.ParseIP(host).IsLoopback()
}
