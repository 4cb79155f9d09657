package plan

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"sync"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/placement"
	"bcm/fsm/table"
)

// A repository that outgrows its storage gets more volumes on other storages. The repository's own row
// is its first volume. Each further volume is a [fsm.Repository] row too, with the first as its parent.

// volumePlan adds a volume to a repository when a backup writes to a full one. It also chooses the storages
// of further volumes, as [Assign] does for the first. And it starts a verification of a repository that
// may have lost data or got it back.
//
// It considers each repository that has further volumes, stripes, a running backup or a loss. Idle
// repositories are not extended, because a full storage may have thousands of them.
var volumePlan = objectPlan{
	objectIDs: func(v *fsm.View, _ time.Time) iter.Seq[string] {
		ids := make(map[string]bool)
		for _, r := range v.Repositories.Walk("extended", false, nil) {
			ids[r.ID] = true
		}

		for _, r := range v.Repositories.Walk("unverified", false, nil) {
			ids[r.ID] = true
		}

		for _, c := range v.Clients.Walk("striped", false, nil) {
			ids[c.Repository] = true
		}
		for _, b := range v.Backups.Walk("active", false, nil) {
			ids[b.Repository] = true
		}

		return maps.Keys(ids)
	},
	reportChanged: reportChangedVolumes,
	newDecider: func(v *fsm.View, now time.Time) decideFunc {
		chooser := sync.OnceValue(func() *placement.Chooser { return placement.New(v, now) })

		return func(id string) ([]fsm.Command, time.Time) {
			r, ok := v.Repositories.Get(id)
			if !ok {
				return nil, time.Time{}
			}

			p := volumePass{v: v, now: table.At(now), chooser: chooser}
			p.decide(r)

			return p.cmds, p.next
		}
	},
}

// reportChangedVolumes calls touch with the parent repository of each row that has changed. It returns
// false if all repositories must be considered again.
func reportChangedVolumes(old, v *fsm.View, touch func(string)) bool {
	touchParent := func(id string) { touch(v.WholeRepository(id)) }

	return v.Nodes.Same(old.Nodes) && v.Buckets.Same(old.Buckets) && v.Maintenance() == old.Maintenance() &&
		eachChange(old.Repositories, v.Repositories, func(before, after *fsm.Repository) {
			touchParent(cmp.Or(after, before).ID)
		}) &&
		eachChange(old.RepositoryCopies, v.RepositoryCopies, func(before, after *fsm.RepositoryCopy) {
			touchParent(cmp.Or(after, before).Repository)
		}) &&
		eachChange(old.Usages, v.Usages, func(before, after *fsm.RepositoryUsage) {
			touchParent(cmp.Or(after, before).Repository)
		}) &&
		eachChange(old.Clients, v.Clients, func(before, after *fsm.Client) {
			for c := range rowVersions(before, after) {
				touch(c.Repository)
			}
		}) &&
		eachChange(old.Backups, v.Backups, func(before, after *fsm.Backup) {
			touch(cmp.Or(after, before).Repository)
		}) &&
		eachChange(old.Jobs, v.Jobs, func(before, after *fsm.Job) {
			touchParent(cmp.Or(after, before).Repository)
		})
}

// volumePass decides about one repository.
type volumePass struct {
	v       *fsm.View
	now     table.Time
	chooser func() *placement.Chooser
	cmds    []fsm.Command
	next    time.Time
}

func (p *volumePass) decide(r *fsm.Repository) {
	if p.stripe(r); len(p.cmds) == 0 {
		p.extend(r)
	}

	// The promotion of a stripe changes its volume, so the placement has to wait for the next pass.
	promotes := slices.ContainsFunc(p.cmds, func(cmd fsm.Command) bool {
		_, ok := cmd.(*command.PromoteCopy)
		return ok
	})
	p.verifyAfterLoss(r)

	// Without clients, there are no requirements, and the data stays where it is.
	if !promotes && len(r.Volumes) > 0 && p.v.Clients.Count("repository", r.ID) > 0 {
		p.next = earlier(p.next, p.chooser().NextChange())
		for _, volume := range fsm.FurtherVolumes(p.v.Tables, r) {
			if cmd := p.place(volume); cmd != nil {
				p.cmds = append(p.cmds, cmd)
			}
		}

		p.next = earlier(p.next, p.chooser().NextRecheck())
	}
}

// extend adds a volume if a backup writes only to full ones.
func (p *volumePass) extend(r *fsm.Repository) {
	isBeingWritten := p.v.Backups.Count("written", r.ID) > 0
	if !isBeingWritten {
		return
	}

	reason := ""
	for _, volume := range fsm.OpenVolumes(p.v.Tables, r) {
		if reason = placement.WhyFull(p.v, volume, p.now); reason == "" {
			return
		}
	}

	if storages, err := p.chooser().AutomaticVolume(r); err == nil {
		p.cmds = append(p.cmds, &command.ExtendRepository{
			ID:       r.ID,
			IfIndex:  r.Index,
			Storages: storages,
			Reason:   reason,
		})
	}
}

// stripe takes the next step towards the stripes that the clients want.
func (p *volumePass) stripe(r *fsm.Repository) {
	if !r.HasData || len(r.Storages) == 0 || len(r.Stripes) == 0 && p.v.WantedStripes(r.ID) == 1 {
		return
	}

	step := p.chooser().Stripes(r)
	switch c := step.Promote; {
	case c != nil && !p.v.IsBeingChanged(r):
		promote := &command.PromoteCopy{Repository: c.Repository, From: c.Volume.Index, Storage: c.Storage}
		p.cmds = append(p.cmds, promote)
	case step.Changes(r):
		p.cmds = append(p.cmds, &command.SetStripes{
			ID:      r.ID,
			IfIndex: r.Index,
			Stripes: step.Stripes,
			Add:     step.Add,
		})
	}
}

// place returns the next step that brings a volume onto the right storages, nil if there is none.
func (p *volumePass) place(volume *fsm.Repository) fsm.Command {
	busy := p.v.IsBeingChanged(volume)
	successor := p.chooser().Replacement(volume)
	if successor != "" && !busy && !p.isRefilling(volume) {
		return &command.PromoteCopy{Repository: volume.ID, From: volume.Index, Storage: successor}
	}

	cmd := &command.PlaceVolume{ID: volume.ID, From: volume.Index}
	if source := p.copyToMerge(volume); source != "" {
		cmd.Storages, cmd.RefillFrom = append(slices.Clone(volume.Storages), source), source
		return cmd
	}

	cmd.Storages = p.chooser().VolumeStorages(volume)
	if len(cmd.Storages) == 0 || slices.Equal(cmd.Storages, volume.Storages) {
		return nil
	}
	if busy && cmd.Storages[0] != volume.Primary() {
		return nil // [Fail] interrupts the runs first
	}

	return cmd
}

func (p *volumePass) isRefilling(volume *fsm.Repository) bool {
	return fsm.RefillSource(p.v.Tables, volume) != ""
}

// copyToMerge returns a storage whose packs the primary of a volume should fetch, "" if there is
// none. After a restore of the state, nobody knows which copy is the newest. Packs never change and
// have random names, so the union of all copies is always right.
func (p *volumePass) copyToMerge(volume *fsm.Repository) string {
	allKnown := !slices.ContainsFunc(volume.Storages, func(id string) bool { return !p.v.Nodes.Has(id) })
	if !allKnown || p.isRefilling(volume) || placement.IsPrimaryEmptied(p.v, volume) {
		return ""
	}

	return fsm.UnrecordedCopy(p.v.Tables, volume)
}

// verifyAfterLoss creates a verification, which finds the backups that need lost data, or have
// got it back. It reads no files: it is enough to see which packs are missing.
func (p *volumePass) verifyAfterLoss(r *fsm.Repository) {
	if !r.AwaitsVerification() || p.isRefilling(r) {
		return
	}

	if id := fsm.DeriveID("verify loss", r.ID, fmt.Sprint(int64(r.VolumeLostAt))); !p.v.Jobs.Has(id) {
		p.cmds = append(p.cmds, &command.CreateJob{ID: id, Kind: fsm.VerifyJob, Repository: r.ID})
	}
}

// volumePrimaries returns the storages on which the further volumes of a repository are written.
func volumePrimaries(v *fsm.View, repository string) (storages []string) {
	if r, ok := v.Repositories.Get(repository); ok {
		for _, volume := range fsm.FurtherVolumes(v.Tables, r) {
			storages = append(storages, volume.Primary())
		}
	}

	return storages
}

// touchWithVolumes calls touch for a repository and for its further volumes.
func touchWithVolumes(v *fsm.View, repository string, touch func(string)) {
	touch(repository)

	if r, ok := v.Repositories.Get(repository); ok {
		for _, id := range r.Volumes {
			touch(id)
		}
	}
}
