package access

import "bcm/fsm/table"

// An approval needs two people, but the cluster only knows accounts. So it records who could use an
// account other than their own, and refuses a grant if one user could use both accounts.
//
// It records this only while approvals are required. Before that, one person could make the
// destructive change anyway.

// Control records that a user created an account, set its password, enabled it or changed its
// rights. If they did so with the account of another user, there is a record for both.
type Control struct {
	User string     `cbor:"user"` // name
	At   table.Time `cbor:"at"`
}

// EffectChecksSince is the first version of the stored formats in which the effects of a command
// decide which rights it needs, and approvals need two independent accounts. Older logs contain
// changes that these rules refuse.
const EffectChecksSince = 7
