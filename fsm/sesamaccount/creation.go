package sesamaccount

import "bcm/fsm"

// Creation has the facts about an object that the cluster wants on a server, and that the server lacks.
type Creation struct {
	HasNamesake      bool // the server has another object with a name like its own
	NamesakeIsPaired bool // to another object of the cluster
	MayBeRenamed     bool // an enabled account has the id of the one that the cluster had made
	AwaitsTakeOver   bool // a take-over or a restore has left its differences to a person

	UndoesDisabling bool // it was disabled before it vanished, would be enabled, and no person has said so
	EscapesDenial   bool // a denial names its former id, and no person has ordered a new object
}

// DecideCreation returns the reason why a creation waits for a person, or "" if it doesn't.
//
//	fact                       reason
//	a paired namesake          HeldNameTaken
//	a namesake                 HeldUnpaired
//	MayBeRenamed               HeldRenamed
//	AwaitsTakeOver             HeldTakeOver
//	UndoesDisabling            HeldDisabled
//	EscapesDenial              HeldDenial
func DecideCreation(c Creation) fsm.HoldReason {
	switch {
	case c.HasNamesake && c.NamesakeIsPaired:
		return fsm.HeldNameTaken
	case c.HasNamesake:
		return fsm.HeldUnpaired
	case c.MayBeRenamed:
		return fsm.HeldRenamed
	case c.AwaitsTakeOver:
		return fsm.HeldTakeOver
	case c.UndoesDisabling:
		return fsm.HeldDisabled
	case c.EscapesDenial:
		return fsm.HeldDenial
	}

	return ""
}
