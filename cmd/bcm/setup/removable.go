package setup

import (
	diskstore "bcm/agent/storage/disk"
	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/host"
	"bcm/internal/advice"
)

// belongsTo reports whether a disk is that of a service. Removable disks take turns at one path, so only the id on
// them tells.
func (d *disk) belongsTo(s *host.Service) bool {
	return s.Config.Storage.Dir == d.store && (!s.Config.Storage.Removable || d.hasIDOf(s))
}

// hasIDOf reports whether a disk has the id of a service's storage. The id is there before the first turn.
func (d *disk) hasIDOf(s *host.Service) bool {
	if s.Identity == nil {
		return false
	}

	binding := diskstore.Binding{Dir: d.store, DataDir: s.Config.DataDir}
	isOwner, _ := binding.IsDiskOf(s.Identity.ID()) // an id that can't be read shows nothing

	return isOwner
}

// checkMountPoint returns an error if a fixed and a removable storage would share a path. The disk may be nil.
func (n nodes) checkMountPoint(d *disk) error {
	for _, s := range n.joined() {
		if d == nil || s.Config.Storage.Dir != d.store || s.Config.Storage.Removable == d.isRemovable {
			continue
		}

		switch {
		case d.isRemovable:
			return usage.Errorf("%s is the place of the fixed storage %s; mount the removable disk somewhere else",
				d.path, s.Name())
		case !d.belongsTo(s):
			return usage.Errorf("%s is the place of the removable storage %s; add --removable, or mount a fixed disk "+
				"somewhere else", d.path, s.Name())
		}
	}

	return nil
}

// checkRemovable returns an error if --removable would leave a new or recovered grid without a fixed storage.
func (v *server) checkRemovable() error {
	switch {
	case !v.removable || v.marker != nil && v.marker.IsFinished:
		return nil
	case v.recover:
		return usage.Errorf("a recovery makes its disk the fixed storage of the grid; leave out --removable")
	}

	return usage.Errorf("a removable disk only copies the backups of a fixed storage, and this machine has none yet; "+
		"first run %s setup --disk DIR with a disk that stays mounted", bcm())
}

// adviseOnRemovableDisks says what a recovery has done to a removable disk, and how the disks can take turns again.
func (v *server) adviseOnRemovableDisks() {
	m := v.marker
	own, err := host.Instance(m.Storage)
	if err == nil && m.Recovery.WasRemovable {
		v.say("The removable disk %s is now a fixed storage, so leave it mounted.", m.Storage)
		v.say("To carry it off site again, add another fixed disk, set storage.removable: true in %s, "+
			"and run: systemctl restart %s", own.ConfigFile, own.Unit)
	}

	for _, name := range m.Recovery.RemovableDisks {
		v.say("The removable disk %s was on the lost machine too. Mount it where no fixed storage is, "+
			"and run: %s setup --recover --disk DIR", name, bcm())
		v.say("If that disk is gone for good: %s storage remove %s", bcm(), advice.Quote(name))
	}
}

// explainRemovable says what happens to a removable disk that was just added.
func (s *setup) explainRemovable(p agentPlan) {
	if p.isRemovable() && !s.dryRun {
		s.say("The disk now gets a copy of all backups, and again whenever it is mounted at %s.", p.disk.mount.Point)
		s.say("You can unmount it when it is released: %s storage show %s", bcm(), advice.Quote(p.name))
	}
}
