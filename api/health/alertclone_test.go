package health_test

import (
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/fsmtest"
)

func replaceByClone(t *testing.T, env *resttest.Env) {
	original := fsm.ClaimNode{ID: "n1", Instance: "i1", Machine: fsmtest.Original}
	clone := fsm.ClaimNode{ID: "n1", Instance: "i2", Machine: fsmtest.Clone}
	clone.Before, clone.Ended = original.Instance, true

	env.Must(t, "node:n1", &original, &clone)
}
