package command

import (
	"slices"

	"bcm/fsm"
)

// checkUserRank returns an error when the author is a user with a lower rank or fewer rights
// than u. Nodes, plans and the system may change every user.
func checkUserRank(tx *fsm.Tx, u *fsm.User) error {
	by := tx.AuthorUser()
	if by == nil || u.ID == by.ID && hasSameGroups(u, by) {
		return nil // members of a disabled group don't outrank themselves
	}

	return checkRank(tx, tx.AccessAnywhere(u))
}

// hasSameGroups reports whether two states of a user have the same groups, in the grid and on each server.
func hasSameGroups(a, b *fsm.User) bool {
	return slices.Equal(a.Groups, b.Groups) && a.SomeServers == b.SomeServers &&
		slices.EqualFunc(a.Accounts, b.Accounts, fsm.Account.Equal)
}

// checkRank is [checkUserRank] for anybody with these rights.
func checkRank(tx *fsm.Tx, theirs fsm.AccessRights) error {
	by := tx.AuthorUser()
	if by == nil {
		return nil
	}

	mine := tx.Access(by)
	if theirs.Rank > mine.Rank {
		return fsm.Errorf(fsm.Denied,
			"user %s has rank %d and may not change a user with rank %d, or give anyone that rank",
			by.Name, mine.Rank, theirs.Rank)
	}

	if r := mine.Lacks(theirs); r != "" {
		return fsm.Errorf(fsm.Denied, "user %s lacks the right %s and may not give it to anyone",
			by.Name, lackedRight(mine, r))
	}

	return nil
}

// lackedRight names a right that a user lacks, or has only for other clients.
func lackedRight(mine fsm.AccessRights, r fsm.Right) string {
	if mine.May(r) {
		return string(r) + " for these clients"
	}
	return string(r)
}

// checkOtherSuperuserExists returns an error when no other enabled superuser with a password would be left.
func checkOtherSuperuserExists(tx *fsm.Tx, without string) error {
	for u := range tx.Users.By("group", fsm.SuperusersID) {
		if u.IsLocalSuperuser() && u.ID != without {
			return nil
		}
	}

	if tx.Providers.Len() > 0 {
		return fsm.Errorf(fsm.Conflict, "this is the last enabled superuser who can log in without a provider; "+
			"create or enable another one first")
	}

	return fsm.Errorf(fsm.Conflict, "this is the last enabled superuser; create or enable another one first")
}
