package rest

import (
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/command/clustercmd"
)

// CheckMajority returns an error if a command would cost the cluster its majority. The command
// checks the same, but the state learns of a failed manager later than the raft group does.
func (c *Call) CheckMajority(cmd fsm.Command) error {
	if !c.Access.May(access.ClusterWrite) {
		return nil // the command is refused with the missing right
	}

	voters := make(fsm.Voters)
	for _, m := range c.Cluster.Status().Members {
		if m.Voter {
			voters[m.ID] = m.Healthy
		}
	}

	return clustercmd.CheckMajority(c.View.Tables, cmd, voters)
}
