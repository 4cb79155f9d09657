package sesamaccount

// Sighting has what a server lists of the objects that a pairing knows.
type Sighting struct {
	HasAwaited   bool // the object that the cluster has ordered to create or to rename
	AwaitsRename bool // that one has the id of the paired object

	HasPaired   bool // an object with the paired id and name
	WasGone     bool // the last read lacked it
	IsUnchanged bool // it is as it was before it vanished, or the cluster has made it

	HasFormer bool // an unpaired object that the pairing has had before; see [fsm.Trace]
}

// Follow is the decision about a pairing after a read.
type Follow string

// The decisions.
const (
	Stay           Follow = "stay"           // nothing is to be done
	Confirm        Follow = "confirm"        // the paired object is there
	FollowRename   Follow = "follow rename"  // pair with the renamed object
	PairWithMade   Follow = "link to made"   // pair with the new object
	PairWithFormer Follow = "link to former" // pair with the former object, and let withdrawals reach it
	Unpair         Follow = "unlink"         // a namesake has got the free id, and stays the server's own
)

// DecideFollow says to which object a pairing points after a read.
//
//	awaited   paired                         former   decision
//	renamed   any                            any      FollowRename
//	created   any                            any      PairWithMade
//	no        listed all the time            any      Confirm
//	no        back, and unchanged            any      Confirm
//	no        back and changed, or missing   yes      PairWithFormer
//	no        back and changed               no       Unpair
//	no        missing                        no       Stay
func DecideFollow(s Sighting) Follow {
	switch {
	case s.HasAwaited && s.AwaitsRename:
		return FollowRename
	case s.HasAwaited:
		return PairWithMade
	case s.HasPaired && (!s.WasGone || s.IsUnchanged):
		return Confirm
	case s.HasFormer:
		return PairWithFormer
	case s.HasPaired:
		return Unpair
	}

	return Stay
}
