package sesamaccount

import "bcm/fsm"

// Edit is what has happened to an account between two reads. Passwords can't be read, so its id and the time of its
// last change have to tell.
type Edit string

// The kinds of edits.
const (
	NoEdit    Edit = "none"
	Replaced  Edit = "replaced"   // it is gone, or another account has its name
	PutBack   Edit = "put back"   // an older image has brought an older password back
	Reset     Edit = "reset"      // nothing visible has changed, so probably the password has
	OtherEdit Edit = "other edit" // the password may have changed too
)

// ClassifyEdit compares two states of an account. now is nil if it is gone. byCluster says that an order of the
// cluster may be changing it.
//
//	id      time of change   byCluster   other facts   edit
//	other   any              any         any           Replaced
//	same    unknown, same    any         any           NoEdit
//	same    earlier          any         any           PutBack
//	same    later            yes         any           NoEdit
//	same    later            no          same          Reset
//	same    later            no          changed       OtherEdit
func ClassifyEdit(old, now *fsm.Observed, byCluster bool) Edit {
	switch {
	case now == nil || now.Remote != old.Remote:
		return Replaced
	case old.Changed == 0 || now.Changed == 0 || now.Changed == old.Changed:
		return NoEdit
	case now.Changed < old.Changed:
		return PutBack
	case byCluster:
		return NoEdit
	case len(old.Facts.Diff(&now.Facts)) == 0:
		return Reset
	}

	return OtherEdit
}

// LosesPassword reports whether the server probably lacks the user's password after the edit.
func (e Edit) LosesPassword() bool { return e == Replaced || e == PutBack || e == Reset }
