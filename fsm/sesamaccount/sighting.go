package sesamaccount

// Sighting has what a server lists of the objects that a link knows.
type Sighting struct {
	HasAwaited   bool // the object that the cluster has ordered to create or to rename
	AwaitsRename bool // that one has the id of the linked object

	HasLinked   bool // an object with the linked id and name
	WasGone     bool // the last read lacked it
	IsUnchanged bool // it is as it was before it vanished, or the cluster has made it

	HasFormer bool // an unlinked object that the link has had before; see [fsm.Trace]
}

// Follow is the decision about a link after a read.
type Follow string

// The decisions.
const (
	Stay         Follow = "stay"           // nothing is to be done
	Confirm      Follow = "confirm"        // the linked object is there
	FollowRename Follow = "follow rename"  // link to the renamed object
	LinkToMade   Follow = "link to made"   // link to the new object
	LinkToFormer Follow = "link to former" // link to the former object, and let withdrawals reach it
	Unlink       Follow = "unlink"         // a namesake has got the free id, and stays the server's own
)

// DecideFollow says to which object a link points after a read.
//
//	awaited   linked                         former   decision
//	renamed   any                            any      FollowRename
//	created   any                            any      LinkToMade
//	no        listed all the time            any      Confirm
//	no        back, and unchanged            any      Confirm
//	no        back and changed, or missing   yes      LinkToFormer
//	no        back and changed               no       Unlink
//	no        missing                        no       Stay
func DecideFollow(s Sighting) Follow {
	switch {
	case s.HasAwaited && s.AwaitsRename:
		return FollowRename
	case s.HasAwaited:
		return LinkToMade
	case s.HasLinked && (!s.WasGone || s.IsUnchanged):
		return Confirm
	case s.HasFormer:
		return LinkToFormer
	case s.HasLinked:
		return Unlink
	}

	return Stay
}
