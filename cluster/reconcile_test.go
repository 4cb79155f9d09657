package cluster

import (
	"testing"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm/machine"
)

// The first change of a new cluster must be its identity, so the leader proposes no new version
// before that.
func TestEmptyClusterKeepsVersion(t *testing.T) {
	if do := new(memberReconciler).raiseVersion(machine.New(hclog.NewNullLogger()).Now()); len(do) > 0 {
		t.Errorf("the leader of an empty cluster proposes %+v", do[0])
	}
}
