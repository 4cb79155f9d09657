package cluster

import (
	"context"
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"slices"
	"time"

	"bcm/cluster/heartbeat"
	"bcm/cluster/rpc"
	"bcm/fsm"
	"bcm/fsm/dispatch"
	"bcm/pki"
)

// Orders returns the current orders of a node as soon as their version differs from after, and at
// the latest after wait. Each call counts as contact with the node. Passwords and keys are only
// decrypted in the returned copy.
func (n *Node) Orders(ctx context.Context, node string, after uint64, wait time.Duration) (fsm.Orders, error) {
	n.Seen(node)
	defer n.Seen(node)

	end := time.NewTimer(wait)
	defer end.Stop()

	var last <-chan struct{}
	var v *fsm.View
	var o fsm.Orders
	var version uint64 // without the requests of managers
	for timedOut := false; ; {
		// this and the next are fetched before the state is read, so that no change is missed
		requestsChanged := n.heartbeats.RequestsChanged()
		examined, changed := n.orders.watch(node)
		if changed != last {
			v, last = n.state.Now(), changed
			o = dispatch.Orders(v, node)
			version = o.Version
		} else if examined.Epoch() == o.Epoch {
			o.Index = max(o.Index, examined.Index)
		}

		o.Version = version
		n.askForTunnels(&o, v, node)
		n.askForFolders(&o, node)

		if o.Version != after || timedOut || n.closed() {
			return o, n.unseal(o)
		}

		select {
		case <-changed:
		case <-requestsChanged:
		case <-n.done:
		case <-end.C:
			timedOut = true
		case <-ctx.Done():
			return fsm.Orders{}, fsm.Errorf(fsm.Unavailable, "waiting for orders: %v", ctx.Err())
		}
	}
}

// unseal decrypts the passwords and keys of orders before they are sent.
func (n *Node) unseal(o fsm.Orders) error {
	for i := range o.Items {
		if r := o.Items[i].Repository; r != nil {
			if err := n.openSecret("repository/"+r.Namespace, &r.Sealed, &r.Password); err != nil {
				return err
			}
		}

		for j := range o.Items[i].Servers {
			s := &o.Items[i].Servers[j]
			if err := n.openSecret("server/"+s.ID, &s.Sealed, &s.Password); err != nil {
				return err
			}
		}

		if c := o.Items[i].Commands; c != nil {
			for j := range c.Secrets {
				s := &c.Secrets[j]
				if err := n.openSecret("command/"+s.ID, &s.Sealed, &s.Value); err != nil {
					return err
				}
			}
		}

		if p := o.Items[i].Pair; p != nil {
			if err := n.openSecret("pair/"+p.ID, &p.Sealed, &p.Key); err != nil {
				return err
			}
		}

		steps := slices.Clone(o.Items[i].Steps) // the original belongs to the state
		for j := range steps {
			if err := n.openSecret(steps[j].Place(), &steps[j].Sealed, &steps[j].Secret); err != nil {
				return err
			}
		}

		o.Items[i].Steps = steps
	}

	return nil
}

// openSecret decrypts a secret, if there is one. place is the context for which it was sealed.
func (n *Node) openSecret(place string, sealed *[]byte, open *string) error {
	if len(*sealed) == 0 {
		return nil
	}

	plain, err := pki.Open(n.cfg.Key, place, *sealed)
	if err != nil {
		return fmt.Errorf("%s: %w", place, err)
	}

	*open, *sealed = string(plain), nil
	return nil
}

// askForTunnels adds the managers that want a tunnel to a node's orders.
func (n *Node) askForTunnels(o *fsm.Orders, v *fsm.View, node string) {
	at := slices.IndexFunc(o.Items, func(i fsm.Order) bool { return i.Kind == fsm.WatchOrder })
	if at < 0 {
		return
	}

	var all []fsm.Peer
	var names []string
	for _, id := range n.heartbeats.TunnelsWanted(node) {
		m, ok := v.Nodes.Get(id)
		if ok && m.Addresses.Member != "" {
			all = append(all, fsm.Peer{ID: id, Address: m.Addresses.Member})
			names = append(names, id, m.Addresses.Member)
		}
	}

	o.Items[at].Tunnels = all
	o.Version = versionWith(o.Version, names)
}

// askForFolders adds the folders that managers want to list to a node's orders.
func (n *Node) askForFolders(o *fsm.Orders, node string) {
	o.Folders = n.heartbeats.FolderRequests(node)
	var ids []string
	for _, r := range o.Folders {
		ids = append(ids, r.ID)
	}

	o.Version = versionWith(o.Version, ids)
}

// versionWith returns the version of orders to which something was added that is not in the state.
func versionWith(version uint64, added []string) uint64 {
	if len(added) == 0 {
		return version
	}

	sum := fnv.New64a()
	_ = binary.Write(sum, binary.BigEndian, version)
	for _, value := range added {
		_, _ = sum.Write([]byte(value + "\n"))
	}

	return sum.Sum64() | 1 // never zero, with which a node asks for an answer at once
}

// Seen records that a node has just been in contact.
func (n *Node) Seen(node string) { n.heartbeats.Seen(node) }

// SetProgress records the progress of runs, as reported by their node. Reports about an
// attempt before the latest known one are ignored.
func (n *Node) SetProgress(all []fsm.Progress) { n.heartbeats.SetProgress(all) }

// Progress returns the progress of a run, if its node has reported it within the last minute.
func (n *Node) Progress(run string) (fsm.Progress, bool) { return n.heartbeats.Progress(run) }

// Progresses returns the known progress of all runs, in no order.
func (n *Node) Progresses() []fsm.Progress { return n.heartbeats.Progresses() }

// ProgressChanged returns a channel that is closed at the next change of any progress.
func (n *Node) ProgressChanged() <-chan struct{} { return n.heartbeats.ProgressChanged() }

// SetTunnels replaces the set of tunnels that this manager wants; the values say which are
// open. The nodes learn of it from whichever manager they ask for orders.
func (n *Node) SetTunnels(all map[string]bool) { n.heartbeats.SetTunnels(all) }

// Tunnels returns the ids of the managers that have an open tunnel to a node.
func (n *Node) Tunnels(node string) []string { return n.heartbeats.Tunnels(node) }

func (n *Node) sendHeartbeat(ctx context.Context, id string, m heartbeat.Message) error {
	return n.calls.heartbeats.Post(ctx, id, pathHeartbeat, m, &nothing{})
}

func (n *Node) handleHeartbeat(_ context.Context, from rpc.Peer, m heartbeat.Message) (nothing, error) {
	return nothing{}, n.heartbeats.Receive(from.ID, m)
}
