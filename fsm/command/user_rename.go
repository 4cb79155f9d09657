package command

import (
	"cmp"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
)

// renameUser gives a copy of a user another name, which all her accounts get too.
func renameUser(tx *fsm.Tx, u *fsm.User, name string) error {
	if err := cmp.Or(fsm.CheckName(name), fsm.CheckUnambiguous(name)); err != nil {
		return err
	}

	other, isTaken := fsm.FindLookalike(tx.Users, u.ID, name)
	switch {
	case isTaken:
		return fsm.Errorf(fsm.Conflict, "user %s exists already; choose another name", other)
	case u.Provider != "":
		return fsm.InvalidField("name", "user %s has the name that her provider gives her", u.Name)
	case len(sesamsync.ServersReserving(tx.Tables, name)) > 0:
		return fsm.InvalidField("name", "must not be %s: the cluster never changes the accounts of that name", name)
	case tx.ApprovalRule().Required:
		return fsm.Errorf(fsm.Conflict, "approvals tell people apart by their names, so user %s can't be renamed "+
			"while they are required; create a new user instead", u.Name)
	}

	u.Name = name
	orderEverywhere(tx, fsm.ServerUser, u.ID, fsm.FactName)

	return fsm.CheckNameFree(tx.Users, "user", u.ID, name)
}
