package orders

import (
	"encoding/binary"
	"hash/fnv"
	"slices"

	"bcm/fsm"
)

// AddTunnels adds the managers that want a tunnel to a node's orders.
func AddTunnels(o *fsm.Orders, v *fsm.View, managers []string) {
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

// AddFolders adds the folders that managers want to list to a node's orders.
func AddFolders(o *fsm.Orders, requests []fsm.FolderRequest) {
	o.Folders = requests
	var ids []string
	for _, r := range o.Folders {
		ids = append(ids, r.ID)
	}

	o.Version = versionWith(o.Version, ids)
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
