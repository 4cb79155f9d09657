package machine

import (
	"slices"
	"strings"

	"bcm/fsm"
)

// authorize returns an error when the author may not use a command now. The API has checked
// the same before, but only this answer counts, because rights may have changed since.
func authorize(tx *fsm.Tx, k fsm.CommandKind) error {
	class, name := fsm.SplitAuthor(tx.By)
	if class != "user" {
		if slices.Contains(strings.Fields(k.Authors), class) {
			return authorizeNode(tx, class, name, k)
		}
		return fsm.Errorf(fsm.Denied, "%s may not use %s", tx.By, k.Name)
	}

	u := tx.AuthorUser()
	if u == nil || !u.Enabled {
		return fsm.Errorf(fsm.Denied, "user %q does not exist or is disabled", name)
	}
	if u.Suspended != nil {
		return fsm.Errorf(fsm.Denied, "user %s is suspended: %s", name, u.Suspended.Reason)
	}
	token, ok := tx.Tokens.Get(tx.Token)
	if tx.Token != "" && (!ok || token.Revoked) {
		return fsm.Errorf(fsm.Denied, "token %s of user %s has been revoked", tx.Token, name)
	}
	if k.Right == "" {
		return fsm.Errorf(fsm.Denied, "%s is not for users", k.Name)
	}

	tx.Purpose = k.Right

	return tx.Access(u).Need(k.Right, "")
}

func authorizeNode(tx *fsm.Tx, class, id string, k fsm.CommandKind) error {
	if class != "node" {
		return nil
	}

	n, ok := tx.Nodes.Get(id)
	if !ok {
		return fsm.Errorf(fsm.Denied, "node %s does not belong to the grid", id)
	}
	if n.Has(fsm.RoleClient) && !slices.Contains(clientAgentCommands, k.Name) {
		return fsm.Errorf(fsm.Denied, "node %s is the agent of a client and may not use %s", n.Ref(), k.Name)
	}

	return nil
}

// clientAgentCommands are the commands that a client's own agent may use. They are about the node
// itself and the runs that it has.
var clientAgentCommands = []string{"node.report", "node.claim", "node.leave", "certificate.issue",
	"backup.start", "backup.finish", "backup.interrupt", "backup.cleanup", "job.start", "job.finish", "job.interrupt",
	"backup.begin-copy", "backup.begin-undo",
	"repository.full", "repository.propose-key", "repository.report-key"}
