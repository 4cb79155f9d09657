package agent

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
)

// Each request for a folder is answered once, even if a manager repeats it.
func TestFoldersAreListedOnce(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		cluster := newFakeCluster()
		a, err := New(Config{
			Node:    "n1",
			Dir:     dir,
			Cluster: cluster,
			Log:     hclog.NewNullLogger(),
			ListFolder: func(_ context.Context, path string) fsm.FolderListing {
				time.Sleep(time.Second)
				return fsm.FolderListing{Self: fsm.FolderEntry{Target: path}}
			},
		})
		if err != nil {
			t.Fatal(err)
		}

		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- a.Run(ctx) }()
		want := ""
		for i := range 3 {
			cluster.set(func() {
				cluster.folders = append(cluster.folders, fsm.FolderRequest{
					ID:      fmt.Sprint("r", i),
					Node:    "n1",
					Manager: "m2",
					Path:    fmt.Sprint("/", i),
				})
			})

			cluster.order() // wakes the agent
			advance(10 * time.Second)
			want += fmt.Sprintf("r%d m2 /%d\n", i, i)
		}

		got := ""
		cluster.set(func() {
			for _, a := range cluster.answers {
				got += fmt.Sprintln(a.Request, a.Manager, a.Listing.Self.Target)
			}
		})

		if got != want {
			t.Errorf("answers:\n%swant:\n%s", got, want)
		}

		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
}
