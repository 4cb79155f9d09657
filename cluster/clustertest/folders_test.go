package clustertest

import (
	"context"
	"errors"
	"testing"
	"time"

	"bcm/fsm"
)

// A user of any manager can list a folder of a node, whichever manager the node talks to.
func TestListFolder(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		node := c.AddNode("backup-1", fsm.RoleBackupManager)
		c.Settle()
		leader, follower := c.Leader(), c.Follower()
		ctx := context.Background()

		// talk answers the requests in the node's orders from a manager, as the node named by.
		talk := func(m *Member, by string) (stop func()) {
			ctx, cancel := context.WithCancel(ctx)
			ended := make(chan struct{})
			go func() {
				defer close(ended)
				for after := uint64(0); ctx.Err() == nil; {
					o, err := m.Orders(ctx, node, after, 3*time.Second)
					if err != nil {
						continue
					}

					after = o.Version
					for _, r := range o.Folders {
						listing := fsm.FolderListing{Self: fsm.FolderEntry{Target: r.Path}, Total: 1}
						err := m.AnswerFolder(ctx, by, fsm.FolderAnswer{
							Request: r.ID,
							Manager: r.Manager,
							Listing: listing,
						})
						if err != nil && ctx.Err() == nil {
							t.Error(err)
						}
					}
				}
			}()

			return func() {
				cancel()
				<-ended
			}
		}

		list := func(m *Member) (fsm.FolderListing, error) {
			short, cancel := context.WithTimeout(ctx, 5*time.Second)
			defer cancel()
			return m.ListFolder(short, node, "/srv")
		}

		for _, asked := range []*Member{leader, follower} {
			for _, heard := range []*Member{leader, follower} {
				stop := talk(heard, node)
				time.Sleep(time.Second)
				began := time.Now()
				got, err := list(asked)

				took := time.Since(began)
				if err != nil || got.Self.Target != "/srv" || got.Total != 1 || took > 500*time.Millisecond {
					t.Errorf("%s asked, the node talks to %s: %+v, %v after %v", asked.ID, heard.ID, got, err, took)
				}

				stop()
			}
		}

		// Another node can't answer, and the request ends with its context.
		stop := talk(follower, "another")
		if got, err := list(leader); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("another node answered: %+v, %v", got, err)
		}

		stop()
		c.Await("no manager sends the request any more", func() bool {
			o, err := follower.Orders(ctx, node, 0, time.Second)
			return err == nil && len(o.Folders) == 0
		})

		err := follower.AnswerFolder(ctx, node, fsm.FolderAnswer{Request: "r", Manager: node})
		if fsm.CodeOf(err) != fsm.NotFound {
			t.Errorf("an answer for a node that is no manager: %v", err)
		}
	})
}
