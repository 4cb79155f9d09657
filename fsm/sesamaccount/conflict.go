package sesamaccount

import "bcm/fsm"

// Conflict has the facts about one server's part in a conflict that a person resolves with --take.
type Conflict struct {
	Kind      fsm.RemoteKind
	Held      fsm.HoldReason
	OnServer  bool // the server lists the object
	InCluster bool
}

// isPerson reports whether an equal name may stand for other people, so that only --link may join the two.
func (c Conflict) isPerson() bool { return c.Kind == fsm.ServerUser || c.Kind == fsm.ServerGroup }

// Resolution is the decision about a conflict.
type Resolution string

// The decisions.
const (
	Leave Resolution = "leave" // nothing changes, and the conflict stays

	// If the server's side is taken:
	Separate      Resolution = "separate"        // the server keeps its own, and doesn't get the cluster's
	Refuse        Resolution = "refuse"          // one server's lack deletes nothing in the cluster
	Import        Resolution = "import"          // the cluster gets it, without rights in the grid
	LeaveToServer Resolution = "leave to server" // it stays, and the cluster no longer disables it
	Copy          Resolution = "copy"            // the cluster's object gets the server's data; see [DecideUserCopy]

	// If the cluster's side is taken:
	Join           Resolution = "join"            // pair the two, and send the cluster's data
	AcceptPassword Resolution = "accept password" // send the cluster's data although the password is in doubt
	TakeEntries    Resolution = "take entries"    // remove the grants that the server has added; denials stay
	EndOwn         Resolution = "end own"         // disable an object that only the server has
	Overrule       Resolution = "overrule"        // send the cluster's data, also where somebody gains by it
)

// DecideServerWins decides about the server whose side is taken.
//
//	held           kind          on server   in cluster   decision
//	HeldTakeOver   any           no          any          Separate
//	HeldTakeOver   list          any         any          Separate
//	HeldLimited    any           any         any          Separate
//	HeldUnpaired   user, group   any         any          Leave
//	any            any           no          any          Refuse
//	any            credential    yes         any          Copy
//	any            user, group   yes         no           Import
//	any            any           yes         no           LeaveToServer
//	any            any           yes         yes          Copy
func DecideServerWins(c Conflict) Resolution {
	hasNothingToCopy := !c.OnServer || c.Kind == fsm.ServerACL

	switch {
	case c.Held == fsm.HeldTakeOver && hasNothingToCopy, c.Held == fsm.HeldLimited:
		return Separate
	case c.Held == fsm.HeldUnpaired && c.isPerson():
		return Leave
	case !c.OnServer:
		return Refuse
	case c.InCluster || c.Kind == fsm.ServerCredential:
		return Copy
	case c.isPerson():
		return Import
	}

	return LeaveToServer
}

// DecideClusterWins decides about each server that differs when the cluster's side is taken.
//
//	held           kind          on server   in cluster   decision
//	HeldPassword   any           any         any          Leave: only a password ends that
//	HeldUnpaired   user, group   any         any          Leave
//	HeldUnpaired   any           any         any          Join
//	HeldDoubt      any           any         any          AcceptPassword
//	HeldEntries    any           yes         any          TakeEntries
//	any            any           any         yes          Overrule
//	any but none   any           yes         no           EndOwn
//	any            any           any         no           Leave
func DecideClusterWins(c Conflict) Resolution {
	switch {
	case c.Held == fsm.HeldPassword, c.Held == fsm.HeldUnpaired && c.isPerson():
		return Leave
	case c.Held == fsm.HeldUnpaired:
		return Join
	case c.Held == fsm.HeldDoubt:
		return AcceptPassword
	case c.Held == fsm.HeldEntries && c.OnServer:
		return TakeEntries
	case c.InCluster:
		return Overrule
	case c.OnServer && c.Held != "":
		return EndOwn
	}

	return Leave
}
