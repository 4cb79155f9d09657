package agent

import (
	"testing"
	"testing/synctest"
	"time"

	"bcm/fsm"
)

// A restored state starts a scheduled backup again under the same ID, maybe for the client's earlier repository.
func TestResultIsNotRepeatedForAnotherRepository(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, dir := newFakeCluster(), t.TempDir()
		for _, repository := range []string{"successor", "earlier"} {
			order := backup("b1", 1)
			order.Repository = &fsm.RepositoryAccess{Namespace: repository}
			cluster.order(order)

			_, stop := launch(t, dir, cluster, &fakeRole{})
			advance(10 * time.Second)
			stop()
			advance(time.Minute)
		}

		if n := len(cluster.finishes("b1")); n != 1 {
			t.Errorf("the result was reported %d times, want once", n)
		}
	})
}
