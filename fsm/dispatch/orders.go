package dispatch

import (
	"encoding/binary"
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// Orders returns what a node should be doing. It depends on nothing but the view.
func Orders(v *fsm.View, node string) fsm.Orders {
	o := fsm.Orders{
		Epoch:   v.Epoch(),
		Index:   v.Index,
		Formats: v.Version(),
	}

	n, ok := v.Nodes.Get(node)
	if !ok {
		return o
	}

	o.Settings = &fsm.NodeSettings{
		Roles:  n.Roles,
		Site:   n.Site,
		Labels: n.Labels,
	}

	for b := range v.Backups.By("active", node) {
		if !b.IsUndo { // the order of its restore has it
			o.Items = append(o.Items, BackupOrder(v, b))
		}
	}

	for j := range v.Jobs.By("active", node) {
		o.Items = append(o.Items, JobOrder(v, j))
	}

	for d := range v.Divisions.By("reader", node) {
		o.Items = append(o.Items, ReaderOrder(v, d, d.Reader(node)))
	}

	for i := range o.Items {
		o.Items[i].Role = n.EffectiveRole(o.Items[i].Role)
	}

	if n.Has(fsm.RoleStorage) {
		store := EmptyStoreOrder()
		store.Grants = Grants(v, n)
		store.Reclaims = Reclaims(v, n.ID)
		store.Permits = Permits(v, n.ID)
		store.Bucket = Ownership(v, n.ID)
		store.Mount = n.Removable.Wanted
		o.Items = append(o.Items, store)
		o.Witness = v.Witness()
	}

	if all := monitoredServers(v, node); len(all) > 0 {
		o.Items = append(o.Items, fsm.Order{
			ID:      "watch",
			Kind:    fsm.WatchOrder,
			Role:    fsm.RoleSesam,
			Servers: all,
		})
	}

	for m := range v.Nodes.By("role", fsm.RoleManager) {
		if m.Addresses.Member != "" {
			o.Managers = append(o.Managers, fsm.Peer{ID: m.ID, Address: m.Addresses.Member})
		}
	}

	o.Trust = v.WantedTrust()
	sum := table.Digest(slices.Concat(table.MustEncode(o.Items), table.MustEncode(o.Managers),
		table.MustEncode(o.Epoch), []byte(o.Trust.Roots+o.Trust.Signer)))
	o.Version = binary.BigEndian.Uint64(sum) | 1 // never zero: a node sends zero to get an immediate answer

	return o
}

// EmptyStoreOrder returns the standing order of a storage that serves nobody and destroys nothing.
func EmptyStoreOrder() fsm.Order {
	return fsm.Order{
		ID:      "store",
		Kind:    fsm.StoreOrder,
		Role:    fsm.RoleStorage,
		HasGate: true,
	}
}

// Ownership returns a storage's mandate to change its bucket, nil if it owns none.
func Ownership(v *fsm.View, storage string) *fsm.BucketOwnership {
	if b, ok := v.BucketOf(storage); ok {
		return b.Ownership(v.Epoch())
	}

	return nil
}

// monitoredServers returns the servers that a node monitors, and those that it keeps trying to reach.
func monitoredServers(v *fsm.View, node string) (all []fsm.ServerAccess) {
	for s := range v.Servers.By("carrier", node) {
		a := ServerAccess(v, s)
		a.Zone = new(v.Zone())
		a.Accepted = s.Accepted
		a.Version = v.Version()
		a.WantedRead = s.WantedRead
		all = append(all, a)
	}

	for s := range v.Servers.By("failed", node) {
		if s.Monitor != node && s.Monitor != "" {
			all = append(all, ServerAccess(v, s))
		}
	}

	return all
}

// ServerAccess returns what a node needs to log in to a server.
func ServerAccess(v *fsm.View, s *fsm.SesamServer) fsm.ServerAccess {
	a := fsm.ServerAccess{
		ID:          s.ID,
		Address:     s.Address,
		Account:     s.Account,
		Sealed:      s.Password,
		Fingerprint: s.Fingerprint,
		Via:         s.Via,
		Said:        s.LoginIndex,
		TrustedCA:   s.TrustedCA,
		DataPort:    s.DataPortNumber(),
		Ports:       &s.Ports,
	}
	if n, ok := v.Nodes.Get(s.ID); ok {
		a.Name = n.Name
		if n.Mode != fsm.Maintenance {
			a.Mode = s.Mode
		}
	}

	if v.FailsOver(s) {
		a.Monitor = s.Monitor
		for _, r := range s.FailedRoutes {
			a.FailsFrom = append(a.FailsFrom, r.Manager)
		}
	}

	return a
}

// BackupOrder returns the order for the current attempt of a backup.
func BackupOrder(v *fsm.View, b *fsm.Backup) fsm.Order {
	o := fsm.Order{
		ID:       b.ID,
		Kind:     fsm.BackupOrder,
		Role:     fsm.RoleBackupManager,
		Attempt:  b.Attempt,
		Fence:    b.Fence,
		Cancel:   b.Cancel,
		Source:   b.Source,
		TakenAt:  b.TakenAt,
		Commands: b.Commands.Access(),
		Repository: withVolumes(
			v,
			repositoryAccess(v, b.Repository, b.Storages),
			sourceChoice{use: fsm.VolumesChanged},
		),
	}
	if b.Level == fsm.Full {
		o.Level = fsm.Full
	}
	if o.Repository != nil {
		o.Repository.Refilling = isRefilling(v, b.Repository, b.Storages)
	}

	if t, ok := v.Tasks.Get(b.Task); ok {
		taskOptions := t.TaskOptions
		taskOptions.Commands = fsm.CommandOptions{} // the order has a field of its own for them
		taskOptions.Drill = fsm.DrillCheck{}
		o.Task = t.Name
		o.Source = &t.Source
		o.Options = &taskOptions
		o.Commands = t.Commands.Access()
		o.Shares = v.SharesToProve(t, b.Node)
	}

	if c, ok := v.Clients.Get(b.Client); ok {
		o.Client = c.Name
	}

	for t := range v.Tasks.By("client", b.Client) {
		if t.ID != b.Task && t.Enabled && len(t.Source.Paths) > 0 {
			o.OtherSources = append(o.OtherSources, t.Source)
		}
	}

	if !v.AwaitsFormat(17) {
		o.Baseline = v.BaselineOf(b)
	}

	addParent(v, b, &o)
	addDivision(v, &o)
	return o
}
