package sesamaccount

import (
	"slices"

	"bcm/fsm"
)

// Password is what the cluster knows about the password of a paired account.
type Password string

// The states of a password.
const (
	Trusted   Password = "trusted"   // it came through bcm, or an imported user has brought it
	Missed    Password = "missed"    // the server has not got the user's newest one
	Condemned Password = "condemned" // a person wants it replaced
	Doubted   Password = "doubted"   // an older version has paired the account by its name
	Own       Password = "own"       // the account had it before a person paired it
	Edited    Password = "edited"    // the account was changed on the server, perhaps with its password
)

// UserPassword has the cluster's side for [JudgePassword].
type UserPassword struct {
	Exists   bool // the user can log in to bcm; an imported user can't at first
	IsMissed bool // the server lacks it, and the cluster can't send it now
}

// JudgePassword returns the state of an account's password.
//
//	pairing         user has a password   state
//	OldPassword     any                   Condemned
//	DoubtPassword   any                   Doubted
//	OwnPassword     any                   Own
//	any             no                    Trusted: the server's password is the only one that she has
//	Edited          yes                   Edited
//	any             yes, but missed       Missed
//	any             yes                   Trusted
func JudgePassword(l *fsm.Pairing, user UserPassword) Password {
	switch {
	case l.OldPassword:
		return Condemned
	case l.DoubtPassword:
		return Doubted
	case l.OwnPassword:
		return Own
	case !user.Exists:
		return Trusted
	case l.Edited:
		return Edited
	case user.IsMissed:
		return Missed
	}

	return Trusted
}

// Gain says what an account would gain by a change.
type Gain string

// The kinds of gains. Being enabled, a group, an entry in a list and the end of a denial all count.
const (
	NoGain      Gain = "none"
	GetsBack    Gain = "gets back" // only what it had until it was changed on the server, ordered or not
	OrderedGain Gain = "ordered"   // by a person's command
	OtherGain   Gain = "other"     // such as a repair of drift
)

// Covers reports whether built-in groups have all rights of another one, so that a step down to it is no gain.
//
//	groups      cover
//	SUPERUSER   ADMIN, OPERATOR, BACKUP, RESTORE
//	ADMIN       OPERATOR, BACKUP, RESTORE
func Covers(groups []string, group string) bool {
	isSuperuser := slices.Contains(groups, "SUPERUSER")
	switch group {
	case "ADMIN":
		return isSuperuser
	case "OPERATOR", "BACKUP", "RESTORE":
		return isSuperuser || slices.Contains(groups, "ADMIN")
	}

	return false
}

// Change is the decision about the change of an account.
type Change string

// The decisions. Withdrawals never wait.
const (
	Apply         Change = "apply"          // send all of it, and a password that waits for this server
	ResetFirst    Change = "reset first"    // likewise, after a random password has replaced the account's
	KeepPassword  Change = "keep password"  // send all of it, but no password
	AwaitPerson   Change = "await person"   // send only withdrawals, until a person says whose account it is
	AwaitPassword Change = "await password" // send withdrawals and a waiting password; the gains follow it
)

// DecideChange keeps an account from gaining anything while somebody else may know its password. For an Own account,
// a password waits only if a person has set a new one, or if a gain needs it.
//
//	password    NoGain         GetsBack        OrderedGain     OtherGain
//	Trusted     Apply          Apply           Apply           Apply
//	Missed      Apply          Apply           ResetFirst      Apply
//	Condemned   ResetFirst     ResetFirst      ResetFirst      ResetFirst
//	Doubted     KeepPassword   AwaitPerson     AwaitPerson     AwaitPerson
//	Own         Apply          AwaitPassword   AwaitPassword   AwaitPassword
//	Edited      Apply          Apply           AwaitPassword   AwaitPassword
func DecideChange(password Password, gain Gain) Change {
	switch {
	case password == Condemned, password == Missed && gain == OrderedGain:
		return ResetFirst
	case password == Doubted && gain == NoGain:
		return KeepPassword
	case password == Doubted:
		return AwaitPerson
	case gain == NoGain:
		return Apply
	case password == Own, password == Edited && gain != GetsBack:
		return AwaitPassword
	}

	return Apply
}

// Hold returns the reason for which the gains of a change wait, or "" if they don't.
func (c Change) Hold() fsm.HoldReason {
	switch c {
	case AwaitPerson:
		return fsm.HeldDoubt
	case AwaitPassword:
		return fsm.HeldPassword
	}

	return ""
}

// MaySendPassword reports whether the account may get the user's password with the change.
func (c Change) MaySendPassword() bool { return c != KeepPassword && c != AwaitPerson }
