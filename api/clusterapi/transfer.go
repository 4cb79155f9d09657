package clusterapi

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"bcm/internal/advice"

	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/placement"
	"bcm/fsm/traffic"
)

// OpenTransfers are the requests and connections to SEP sesam servers that the restart of a node would cut.
type OpenTransfers struct {
	// Their number; null if a manager has not reported its own
	Count *int `json:"count"`

	// The number in words, or why it is unknown
	Summary string `json:"summary"`

	// The known transfers
	Groups []TransferGroup `json:"groups"`
}

// TransferGroup counts the transfers that take the same way to a server.
type TransferGroup struct {
	// Name of the server; empty for the way forwarded
	Server string `json:"server"`

	// proxy, passthrough, client, port, sni, data, or forwarded for requests that go on to the leader
	Way string `json:"way"`

	// Name of the manager that has accepted them
	Manager string `json:"manager"`

	Count int `json:"count"`

	// Start of the oldest
	Since time.Time `json:"since"`
}

// ManagerProxy is the state of a manager as the proxy for SEP sesam servers.
type ManagerProxy struct {
	// Name of the manager
	Manager string `json:"manager"`

	// Whether it refuses new transfers
	Draining bool `json:"draining"`

	Transfers OpenTransfers `json:"transfers"`
}

func showProxies(a *rest.API, v *fsm.View) (all []ManagerProxy) {
	for m := range v.Nodes.By("role", fsm.RoleManager) {
		if open := showTransfers(a, v, m); open != nil {
			all = append(all, ManagerProxy{m.Name, m.Mode == fsm.Draining, *open})
		}
	}

	return all
}

// showTransfers returns nil for a node that can't carry transfers.
func showTransfers(a *rest.API, v *fsm.View, n *fsm.Node) *OpenTransfers {
	if a.Traffic == nil || !traffic.MayCarry(v, n) {
		return nil
	}

	load := a.Traffic.Through(v, n)
	out := &OpenTransfers{Summary: describeLoad(load), Groups: []TransferGroup{}}
	if len(load.Unknown) == 0 {
		out.Count = new(load.Count())
	}

	for _, g := range load.Groups {
		out.Groups = append(out.Groups,
			TransferGroup{v.NodeName(g.Server), g.Way, v.NodeName(g.Manager), g.Count, g.Since.Time()})
	}

	return out
}

func (t *OpenTransfers) isIdle() bool { return t == nil || t.Count != nil && *t.Count == 0 }

func describeLoad(l traffic.Load) string {
	switch {
	case len(l.Unknown) > 0:
		return "an unknown number of transfers (" + strings.Join(l.Unknown, "; ") + ")"
	case l.Count() == 1:
		return "1 transfer"
	}

	return fmt.Sprintf("%d transfers", l.Count())
}

// explainDrain returns what a drain waits for or leaves behind, or "".
func explainDrain(v *fsm.View, n *fsm.Node, open *OpenTransfers) string {
	switch {
	case n.Mode != fsm.Draining:
		return ""
	case v.Servers.Has(n.ID):
		if v.IsDrained(n, v.At) {
			return "no client is left; its savesets remain"
		}

		stays := func(m *fsm.RemoteObject) bool {
			return cmp.Or(fsm.ValueOf(v.MoveOf(n.ID, m.Name)).To.Server, n.ID) == n.ID
		}
		if !slices.ContainsFunc(v.ClientsLeftOn(n.ID), stays) {
			return "its clients are moving"
		}

		return "clients are left, and move only with bcm server drain --to"
	case !open.isIdle():
		return "the drain waits for " + open.Summary
	}

	return cmp.Or(placement.WhyDrainStuck(v, n), placement.WhyDrainWaits(v, n))
}

// tunnelHoldups returns the nodes whose transfers the end of a rotation may cut. Managers then close all
// tunnels that were opened with a certificate of the old CA.
func tunnelHoldups(c *rest.Call) (all []fsm.Holdup) {
	if c.View.Rotation().NextStep() != fsm.FinishRotation {
		return nil
	}

	for n := range c.View.Nodes.All() {
		if load := c.Traffic.InTunnels(c.View, n); !load.IsIdle() {
			all = append(all, fsm.Holdup{Node: n, Reason: "has " + describeLoad(load) + " in its tunnels"})
		}
	}

	return all
}

// checkTunnels refuses to end a rotation while that would cut transfers.
func checkTunnels(c *rest.Call) error {
	all := tunnelHoldups(c)
	if len(all) == 0 {
		return nil
	}

	return fsm.Errorf(fsm.Conflict, "node %s %s, which this step closes; "+
		"wait with bcm node drain %s --wait, or cut the transfers with --force", all[0].Node.Ref(), all[0].Reason,
		advice.Quote(all[0].Node.Name))
}
