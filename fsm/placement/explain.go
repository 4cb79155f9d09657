package placement

import (
	"fmt"
	"slices"

	"bcm/fsm"
	"bcm/internal/bytesize"
)

// Verdict says why a node was chosen for a client, or was not.
type Verdict struct {
	Node   string // id
	Role   string // in which it could serve the client
	Duty   string // what it does for the client; "" when it was not chosen
	Reason string // one of the reasons
	Detail string // the reason as a text for people
}

// The roles of a chosen node for a client.
const (
	AsPreferred = "preferred" // runs its backups
	AsStandIn   = "stand-in"  // runs them when the preferred one cannot
	AsPrimary   = "primary"   // its data is written here first
	AsCopy      = "copy"      // keeps a copy
)

// The reasons of verdicts.
const (
	ReasonChosen     = "chosen"
	ReasonLeaving    = "leaving"    // still has data, until other storages have all of it
	ReasonRole       = "role"       // it lacks the role
	ReasonMode       = "mode"       // it is draining or in maintenance
	ReasonStatus     = "status"     // it is not online, or can't use its bucket
	ReasonFull       = "full"       // it is nearly full, or has no room for the data
	ReasonConstraint = "constraint" // it does not meet the client's requirements
	ReasonDomain     = "domain"     // it shares a failure domain with a chosen node
	ReasonSettled    = "settled"    // the data is elsewhere and stays there
	ReasonScore      = "score"      // others have higher scores, or less load
	ReasonAgent      = "agent"      // only the client's own agent reads its data
)

// Explain returns for each node, by id and for both roles, why it is chosen for a client
// now, or is not. It uses the same checks as the choice itself.
func (c *Chooser) Explain(client *fsm.Client) (all []Verdict) {
	managers := c.BackupManagers(client)
	var storages []string
	var s replicas
	r, ok := c.v.Repositories.Get(client.Repository)

	w := requirementsOf(c.v, client.Repository)
	if ok {
		storages = c.storagesOf(r)
		if r.HasData {
			s = c.replicas(r, w)
		}
	}

	within := requirements{constraints: []*fsm.Constraint{&client.Placement.Managers}}
	for n := range c.v.Nodes.All() {
		if n.Has(fsm.RoleClient) && n.ID != client.Node {
			continue // it only matters to its own client
		}

		reads := c.verdict(n, fsm.RoleBackupManager, &within, managers, replicas{})
		if client.Node != "" {
			reads = agentVerdict(client, n)
		}

		stores := c.verdict(n, fsm.RoleStorage, &w, storages, s)
		if ok {
			c.addRoom(&stores, r, n)
			c.addVolumes(&stores, r)
		}
		if slices.Contains([]string{ReasonChosen, ReasonSettled, ReasonScore}, stores.Reason) && !n.InBucket() {
			stores.Detail += "; " + c.describeLoad(n)
		}

		all = append(all, reads, stores)
	}

	return all
}

func (c *Chooser) verdict(n *fsm.Node, role string, w *requirements, chosen []string, s replicas) Verdict {
	v := Verdict{Node: n.ID, Role: role}
	index := slices.Index(chosen, n.ID)
	if index >= 0 {
		v.Duty = DutyAt(role, index)
		v.Reason = ReasonChosen
		v.Detail = "it has one of the highest scores"
		switch {
		case s.leaving[n.ID] != "":
			v.Reason = ReasonLeaving
			v.Detail = s.leaving[n.ID] + "; its data moves away once the others have all of it"
		case s.storages != nil:
			v.Detail = "it has the data, or is to get it"
		case role == fsm.RoleStorage:
			v.Detail = "it had the least load of the suitable storages"
		}

		return v
	}

	v.Reason, v.Detail = c.whyNotChosen(n, role, w, chosen, s)
	return v
}

// addRoom corrects the verdict of a storage that would be suitable if it had more room.
func (c *Chooser) addRoom(v *Verdict, r *fsm.Repository, n *fsm.Node) {
	if (v.Reason == ReasonSettled || v.Reason == ReasonScore || v.Reason == ReasonDomain) && c.fitOf(r, n) != roomy {
		v.Reason = ReasonFull
		v.Detail = fmt.Sprintf("it has too little room: the copy needs %s, other copies need %s, and %s are free",
			bytesize.Format(lackingBytes(c.v, r, n.ID)), bytesize.Format(c.incomingBytes(n.ID)),
			bytesize.Format(n.Capacity.Free))
	}
}

// addVolumes adds the further volumes that a storage has to its verdict.
func (c *Chooser) addVolumes(v *Verdict, r *fsm.Repository) {
	for _, volume := range fsm.FurtherVolumes(c.v.Tables, r) {
		switch i := slices.Index(volume.Storages, v.Node); {
		case i < 0:
		case v.Duty == "":
			v.Duty, v.Reason = DutyAt(v.Role, i), ReasonChosen
			v.Detail = "it has " + volume.Name
		default:
			v.Detail += "; it has " + volume.Name
		}
	}
}

// DutyAt returns what the node at an index of an assignment does for the client.
func DutyAt(role string, index int) string {
	first, other := AsPreferred, AsStandIn
	if role == fsm.RoleStorage {
		first, other = AsPrimary, AsCopy
	}
	if index == 0 {
		return first
	}

	return other
}

// whyNotChosen returns why a node was not chosen.
func (c *Chooser) whyNotChosen(
	n *fsm.Node,
	role string,
	w *requirements,
	chosen []string,
	s replicas,
) (reason, detail string) {
	if why := n.WhyUnready(role); why != "" {
		switch {
		case !n.Has(role):
			return ReasonRole, why
		case n.Mode != fsm.Active:
			return ReasonMode, why
		case !n.Serves() || n.Bucket.Problem != "":
			return ReasonStatus, why
		}

		return ReasonFull, why
	}

	if why := w.whyUnmet(n); why != "" {
		return ReasonConstraint, why
	}
	if s.storages != nil && s.missing == 0 {
		return ReasonSettled, "the data is elsewhere, and moves only to even out the storages"
	}

	var others []*fsm.Node
	for _, id := range chosen {
		other, ok := c.v.Nodes.Get(id)
		if ok && s.leaving[id] == "" {
			others = append(others, other)
		}
	}

	if w.copies > 1 && !addsMachine(others, n) {
		return ReasonDomain, "it is on the machine of another copy"
	}

	other := w.sameDomain(others, n)
	if w.copies > 1 && other != nil {
		return ReasonDomain, "it is in the failure domain of " + other.Name
	}

	if role == fsm.RoleStorage && n.InBucket() && !slices.ContainsFunc(others, (*fsm.Node).InBucket) {
		return ReasonScore, "disks come first; a bucket gets the second copy, or data that labels send there"
	}

	if role == fsm.RoleStorage {
		return ReasonScore, "others had no more load, or are nearer to the reader"
	}

	return ReasonScore, "others have higher scores"
}
