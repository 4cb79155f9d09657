package command

import "bcm/fsm"

// Stored texts may name other objects than the one that a command is about. Their rows list these
// objects, so that an access list hides the row with them. A command whose texts name such objects
// needs a case in this file.

// ReasonMentions returns the other objects that the reason for the approval of a command names. Call
// it before the command is applied.
func ReasonMentions(t *fsm.Tables, cmd fsm.Command) []fsm.ObjectRef {
	storage := ""
	switch c := cmd.(type) {
	case *RemoveNode:
		storage = c.ID
	case *RemoveBucket:
		if b, ok := t.Buckets.Get(c.ID); ok {
			storage = b.Owner
		}
	}

	if storage == "" || t.ReplaysBefore(9) {
		return nil
	}
	if r := t.RepositoryWithDataOn(storage); r != nil {
		return []fsm.ObjectRef{{Noun: t.Repositories.Name(), ID: r.ID}}
	}

	return nil
}

// RefusalMentions returns the other objects that the refusal of a command may name.
func RefusalMentions(t *fsm.Tables, cmd fsm.Command) []fsm.ObjectRef {
	switch c := cmd.(type) {
	case *CreateToken:
		if c.Enrolment != nil { // the token is named after its client
			return fsm.AnyOf(t.Clients.Name())
		}
	case *RevokeToken:
		token, ok := t.Tokens.Get(c.ID)
		if ok && token.Enrolment != nil {
			return fsm.AnyOf(t.Clients.Name())
		}
	}

	if len(ReasonMentions(t, cmd)) > 0 { // the refusal may list all data on the storage
		return fsm.AnyOf(t.Repositories.Name())
	}

	return nil
}
