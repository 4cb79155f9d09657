package dispatch

import (
	"cmp"
	"encoding/binary"
	"slices"

	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/grid"
	"bcm/fsm/sesamstate"
	"bcm/fsm/table"
	"bcm/fsm/usage"
)

// Releases returns the old copies that a storage need not keep.
func Releases(v *fsm.View, storage string) (all []usage.Release) {
	for u := range v.Usages.By("old", storage) {
		if u.Released(v.Epoch()) {
			ready := u.Due() && v.WhyNeeded(u.Repository) == ""
			all = append(all, usage.Release{
				Repository: u.Repository,
				Fence:      u.Release,
				Delete:     ready,
			})
		}
	}

	return all
}

func fillCertifyOrder(v *fsm.View, j *catalog.Job, o *fsm.Order) {
	toServer := setServer(o, v, j)
	if c, ok := v.Certificates.Get(j.Certificate); ok {
		if !toServer {
			o.Role = grid.RoleManager // it is for the manager itself
		}

		o.Pair = &fsm.KeyPair{
			ID:          c.ID,
			Fingerprint: c.Fingerprint,
			Certificate: c.PEM,
			Sealed:      c.Sealed,
		}
	}
}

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
		o.Items = append(o.Items, BackupOrder(v, b))
	}

	for j := range v.Jobs.By("active", node) {
		o.Items = append(o.Items, JobOrder(v, j))
	}

	for i := range o.Items {
		o.Items[i].Role = n.As(o.Items[i].Role)
	}

	if n.Has(grid.RoleStorage) {
		store := fsm.Order{
			ID:   "store",
			Kind: fsm.StoreOrder,
			Role: grid.RoleStorage,
		}

		store.Grants = Grants(v, n)
		store.Releases = Releases(v, n.ID)
		o.Items = append(o.Items, store)
	}

	if all := watched(v, node); len(all) > 0 {
		o.Items = append(o.Items, fsm.Order{
			ID:      "watch",
			Kind:    fsm.WatchOrder,
			Role:    grid.RoleSesam,
			Servers: all,
		})
	}

	for m := range v.Nodes.By("role", grid.RoleManager) {
		if m.Addresses.Member != "" {
			o.Managers = append(o.Managers, fsm.Peer{ID: m.ID, Address: m.Addresses.Member})
		}
	}

	sum := table.Digest(slices.Concat(table.MustEncode(o.Items), table.MustEncode(o.Managers),
		table.MustEncode(o.Epoch)))
	o.Version = binary.BigEndian.Uint64(sum) | 1 // never zero, with which a node asks for an answer at once

	return o
}

// watched returns the servers that a node monitors.
func watched(v *fsm.View, node string) (all []fsm.ServerAccess) {
	for s := range v.Servers.By("carrier", node) {
		all = append(all, ServerAccess(v, s))
	}
	return all
}

// ServerAccess returns what a node needs to log in to a server.
func ServerAccess(v *fsm.View, s *sesamstate.SesamServer) fsm.ServerAccess {
	a := fsm.ServerAccess{
		ID:          s.ID,
		Address:     s.Address,
		Account:     s.Account,
		Sealed:      s.Password,
		Fingerprint: s.Fingerprint,
		Via:         s.Via,
		Said:        s.Said,
	}
	if n, ok := v.Nodes.Get(s.ID); ok {
		a.Name = n.Name
	}

	return a
}

func BackupOrder(v *fsm.View, b *catalog.Backup) fsm.Order {
	o := fsm.Order{
		ID:         b.ID,
		Kind:       fsm.BackupOrder,
		Role:       grid.RoleBackupManager,
		Attempt:    b.Attempt,
		Fence:      b.Fence,
		Cancel:     b.Cancel,
		Source:     b.Source,
		Commands:   b.Commands.Access(),
		Repository: access(v, b.Repository, b.Storages),
	}
	if b.Level == fsm.Full {
		o.Level = fsm.Full
	}

	if t, ok := v.Tasks.Get(b.Task); ok {
		conduct := t.TaskOptions
		conduct.Commands = fsm.CommandOptions{} // they are in the order itself
		o.Task = t.Name
		o.Source = &t.Source
		o.Conduct = &conduct
		o.Commands = t.Commands.Access()
	}

	if c, ok := v.Clients.Get(b.Client); ok {
		o.Client = c.Name
	}

	return o
}

func JobOrder(v *fsm.View, j *catalog.Job) fsm.Order {
	o := fsm.Order{
		ID:         j.ID,
		Kind:       fsm.OrderKind(j.Kind),
		Role:       j.Kind.Role(),
		Attempt:    j.Attempt,
		Fence:      j.Fence,
		Cancel:     j.Cancel,
		Repository: access(v, j.Repository, readable(v, j.Repository, j.Storage)),
	}

	if b, ok := v.Backups.Get(j.Backup); ok {
		o.Snapshot = b.Snapshot
		if c, ok := v.Clients.Get(b.Client); ok {
			o.Client = c.Name
		}
	}

	if fill, ok := jobOrders[j.Kind]; ok {
		fill(v, j, &o)
	}
	if o.Role == grid.RoleStorage && o.Repository != nil {
		o.Repository.Sealed = nil // a storage never holds a key
	}

	return o
}

// setServer adds the server that a job is about. It returns false when the job is about none,
// or when the server has been removed since.
func setServer(o *fsm.Order, v *fsm.View, j *catalog.Job) bool {
	s, ok := v.Servers.Get(j.Server)
	if ok {
		o.Servers = []fsm.ServerAccess{ServerAccess(v, s)}
	}
	return ok
}

// readable returns the storages to read a repository from: the wanted one, or all that have
// it, those that are online first.
func readable(v *fsm.View, repository, wanted string) []string {
	if wanted != "" {
		return []string{wanted}
	}

	r, ok := v.Repositories.Get(repository)
	if !ok {
		return nil
	}

	ids := StoragesWithData(v, r)
	slices.SortStableFunc(ids, func(a, b string) int { return cmp.Compare(down(v, a), down(v, b)) })
	return ids
}

// StoragesWithData returns the storages from which a repository can be read, the primary one first.
// It leaves out those that still wait for their first copy.
func StoragesWithData(v *fsm.View, r *catalog.Repository) []string {
	return slices.DeleteFunc(slices.Clone(r.Storages), func(id string) bool {
		return id != r.Storages[0] && !v.Complete(r, id) && !v.HasCopy(r, id)
	})
}

// down returns 0 for an online node and 1 for any other, to sort by.
func down(v *fsm.View, node string) int {
	n, ok := v.Nodes.Get(node)
	if ok && n.Up() {
		return 0
	}
	return 1
}

// access returns what a node needs to open a repository on the given storages.
func access(v *fsm.View, repository string, storages []string) *fsm.RepositoryAccess {
	r, ok := v.Repositories.Get(repository)
	if !ok {
		return nil
	}

	a := &fsm.RepositoryAccess{Namespace: r.ID, Sealed: r.Password}
	for _, id := range storages {
		n, ok := v.Nodes.Get(id)
		if ok && n.Addresses.Storage != "" {
			a.Storages = append(a.Storages, fsm.Peer{ID: n.ID, Address: n.Addresses.Storage})
		}
	}

	return a
}

// AccessOf returns what is needed to read the data of a backup.
func AccessOf(v *fsm.View, b *catalog.Backup) *fsm.RepositoryAccess {
	return access(v, b.Repository, readable(v, b.Repository, ""))
}

// AccessTo returns what is needed to open a repository on one of its storages, or on any
// when storage is "".
func AccessTo(v *fsm.View, repository, storage string) *fsm.RepositoryAccess {
	return access(v, repository, readable(v, repository, storage))
}

// jobOrders has the functions that add to an order what a node needs for a kind of job.
var jobOrders = map[catalog.JobKind]func(v *fsm.View, j *catalog.Job, o *fsm.Order){
	catalog.RestoreJob: fillRestoreOrder,
	catalog.VerifyJob:  fillVerifyOrder,
	catalog.DrillJob:   fillDrillOrder,
	catalog.PruneJob:   fillPruneOrder,
	catalog.CopyJob:    fillCopyOrder,
	catalog.ScrubJob:   fillScrubOrder,
	catalog.LaunchJob:  fillLaunchOrder,
	catalog.SyncJob:    fillSyncOrder,
	catalog.CertifyJob: fillCertifyOrder,
}

func fillLaunchOrder(v *fsm.View, j *catalog.Job, o *fsm.Order) {
	if setServer(o, v, j) {
		o.Launch = j.Launch
	}
}

func fillSyncOrder(v *fsm.View, j *catalog.Job, o *fsm.Order) {
	if setServer(o, v, j) {
		o.Revision, o.Steps = j.Revision, j.Steps
	}
}
