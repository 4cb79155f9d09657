package cluster

import (
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"slices"

	"bcm/fsm"
	"bcm/fsm/dispatch"
	"bcm/fsm/table"
	"bcm/pki"
)

// addDescriptions gives each order for a backup the sealed description of its repository. Their changes
// need not wake a node, so they don't count for the version of the orders.
func addDescriptions(key pki.Key, o fsm.Orders, v *fsm.View) {
	for i, item := range o.Items {
		if item.Kind != fsm.BackupOrder || item.Repository == nil {
			continue
		}

		if r, ok := v.Repositories.Get(item.Repository.Namespace); ok {
			plain := table.MustEncode(v.Describe(r))
			o.Items[i].Description = pki.SealRepeatably(key, fsm.DescriptionContext(r.ID), plain)
		}
	}
}

// addTunnels adds the managers that want a tunnel to a node's orders.
func addTunnels(o *fsm.Orders, v *fsm.View, managers []string) {
	at := slices.IndexFunc(o.Items, func(i fsm.Order) bool { return i.Kind == fsm.WatchOrder })
	if at < 0 {
		return
	}

	var all []fsm.Peer
	var names []string
	for _, id := range managers {
		m, ok := v.Nodes.Get(id)
		if ok && m.Addresses.Member != "" {
			all = append(all, fsm.Peer{ID: id, Address: m.Addresses.Member})
			names = append(names, id, m.Addresses.Member)
		}
	}

	o.Items[at].Tunnels = all
	o.Version = versionWith(o.Version, names)
}

// addFolders adds the folders that managers want to list to a node's orders.
func addFolders(o *fsm.Orders, requests []fsm.FolderRequest) {
	o.Folders = requests
	var ids []string
	for _, r := range o.Folders {
		ids = append(ids, r.ID)
	}

	o.Version = versionWith(o.Version, ids)
}

// withoutWork returns the part of a node's orders that keeps it a member of the grid.
func withoutWork(o fsm.Orders) fsm.Orders {
	isStorage := slices.ContainsFunc(o.Items, func(item fsm.Order) bool { return item.Kind == fsm.StoreOrder })

	o.Items = nil
	o.Folders = nil
	o.Witness = fsm.Witness{}
	o.Version = versionWith(o.Version, []string{"without work"})

	// After a recovery from an old state, a storage of 0.13.0 looks outdated until its next report. If it lost its
	// standing order, it would destroy deleted blobs without a permit. So it keeps one that allows nothing.
	if isStorage {
		o.Items = []fsm.Order{dispatch.EmptyStoreOrder()}
	}

	return o
}

// versionWith mixes values from outside the state into the version of a node's orders.
func versionWith(version uint64, added []string) uint64 {
	if len(added) == 0 {
		return version
	}

	sum := fnv.New64a()
	_ = binary.Write(sum, binary.BigEndian, version)
	for _, value := range added {
		_, _ = sum.Write([]byte(value + "\n"))
	}

	return sum.Sum64() | 1 // never zero: a node sends zero to get an immediate answer
}

// unsealOrders decrypts the passwords and keys of orders before they are sent.
func unsealOrders(key pki.Key, o fsm.Orders) error {
	for i := range o.Items {
		if r := o.Items[i].Repository; r != nil {
			if err := openSecret(key, "repository/"+r.Namespace, &r.Sealed, &r.Password); err != nil {
				return err
			}
		}

		for j := range o.Items[i].Servers {
			s := &o.Items[i].Servers[j]
			if err := openSecret(key, "server/"+s.ID, &s.Sealed, &s.Password); err != nil {
				return err
			}
		}

		if c := o.Items[i].Commands; c != nil {
			for j := range c.Secrets {
				s := &c.Secrets[j]
				if err := openSecret(key, "command/"+s.ID, &s.Sealed, &s.Value); err != nil {
					return err
				}
			}
		}

		if p := o.Items[i].Pair; p != nil {
			if err := openSecret(key, "pair/"+p.ID, &p.Sealed, &p.Key); err != nil {
				return err
			}
		}

		steps := slices.Clone(o.Items[i].Steps) // the original belongs to the state
		for j := range steps {
			if err := openSecret(key, steps[j].Place(), &steps[j].Sealed, &steps[j].Secret); err != nil {
				return err
			}
		}

		o.Items[i].Steps = steps
	}

	return nil
}

// openSecret decrypts a secret, if there is one. aad is the context for which it was sealed.
func openSecret(key pki.Key, aad string, sealed *[]byte, plaintext *string) error {
	if len(*sealed) == 0 {
		return nil
	}

	plain, err := pki.Open(key, aad, *sealed)
	if err != nil {
		return fmt.Errorf("%s: %w", aad, err)
	}

	*plaintext, *sealed = string(plain), nil
	return nil
}
