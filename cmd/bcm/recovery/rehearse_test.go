package recovery

import (
	"testing"
	"time"

	"bcm/cmd/bcm/bcmtest"
	"bcm/fsm"
	"bcm/pki"
)

// Nodes accept a manager from their own stage of a rotation, and from the neighbouring ones.
func TestRehearsalNeedsTheTrustOfNodes(t *testing.T) {
	newRoot := func() []byte {
		ca, err := pki.NewCA("grid", time.Now())
		bcmtest.Check(t, err)
		return ca.CertPEM()
	}

	old, next := newRoot(), newRoot()
	both := []byte(string(old) + string(next))
	stages := []fsm.Trust{
		fsm.TrustIn(old, old), fsm.TrustIn(both, old), fsm.TrustIn(both, next), fsm.TrustIn(next, next),
	}

	bcmtest.Check(t, checkTrust(stages[0], fsm.Trust{}))
	for i, copied := range stages {
		for j, nodes := range stages {
			err := checkTrust(copied, nodes)
			if want := max(i-j, j-i) > 1; (err != nil) != want {
				t.Errorf("a copy of stage %d in stage %d: got %v, want an error: %t", i, j, err, want)
			}
		}
	}
}
