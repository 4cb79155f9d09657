package gridcmd

import (
	"encoding/json"

	"bcm/fsm"
	"bcm/fsm/check"
	"bcm/fsm/grid"
)

// ReadClaim parses the claim of a node's request. The instance is empty for older programs,
// which send no claim.
func ReadClaim(node, header string) *fsm.ClaimNode {
	var text grid.InstanceHeaderValue
	if header == "" || json.Unmarshal([]byte(header), &text) != nil {
		return &fsm.ClaimNode{ID: node}
	}

	return &fsm.ClaimNode{
		ID:       node,
		Instance: text.ID,
		Before:   text.PreviousID,
		Ended:    text.Ended,
		Place:    check.Truncate(text.Location, grid.MaxLocationBytes),
	}
}

// ClaimChangesState reports whether the state has to record a process's claim.
func ClaimChangesState(n *grid.Node, c *fsm.ClaimNode, now fsm.Time) bool {
	_, changed := fsm.InstancesAfterClaim(n, c, now)
	return changed
}
