package command

import (
	"cmp"
	"fmt"
	"slices"

	"bcm/fsm"
)

// repairRun changes the repair of a repository.
type repairRun struct {
	tx         *fsm.Tx
	repository *fsm.Repository
	fsm.Repair
}

// collect records the result of a job of the present step.
func (p *repairRun) collect(id string) error {
	j, ok := p.tx.Jobs.Get(id)
	if ok && j.Kind == fsm.VerifyJob {
		p.SawBin = j.ReadBack
	}

	switch {
	case !ok || j.Status == fsm.Cancelled:
		p.Skipped = withNotes(p.Skipped, "job "+id+" was cancelled")
	case j.Status.Live():
		return fsm.Errorf(fsm.Conflict, "job %s is %s", id, j.Status)
	case j.Status.Waits():
		_, err := (&CancelJob{ID: id}).Apply(p.tx)
		return err
	case j.Status == fsm.Failed && p.Step == fsm.RepairSalvage && !j.FoundDamage():
		p.Skipped = withNotes(p.Skipped, "the data could not be saved: "+j.Error)
	case j.LostClient != "" && p.Step == fsm.RepairRecheck:
		p.Skipped = withNotes(p.Skipped, "damaged backups are not listed, so they can't be given up; "+
			adviseAdoption(j.LostClient, p.repository.Name))
	case p.lacksAnswer(j):
		p.Skipped = withNotes(p.Skipped, p.describeFailure(j))
	case j.Status == fsm.Failed && len(j.DamagedSnapshots) == 0 && p.Step != fsm.RepairVerify:
		p.Failures = withNotes(p.Failures, p.describeFailure(j))
	case j.Kind == fsm.VerifyJob:
		p.Verified = j.Status == fsm.Succeeded
	case j.Kind == fsm.CopyJob:
		p.Fetched += j.Stats.Files
	}

	return nil
}

// lacksAnswer reports whether a job has failed to find out what a copy has. Its data is then unknown, not lost.
func (p *repairRun) lacksAnswer(j *fsm.Job) bool {
	asks := p.Step == fsm.RepairFetch || p.Step == fsm.RepairSearch
	isCutShort := j.Status == fsm.Failed && !j.Answered

	return asks && isCutShort && !p.tx.ReplaysBefore(16)
}

func (p *repairRun) describeFailure(j *fsm.Job) string {
	return fmt.Sprintf("%s %s on %s: %s", j.Kind, j.ID, p.tx.NodeName(j.Node), j.Error)
}

// advance goes on until a step has jobs, or the repair has ended.
func (p *repairRun) advance() {
	for p.Jobs = nil; len(p.Jobs) == 0 && p.IsRunning(); {
		switch p.Step {
		case "":
			p.scrub()
		case fsm.RepairScrub:
			p.fetch(fsm.RepairFetch)
		case fsm.RepairFetch:
			p.verify(fsm.RepairVerify)
		case fsm.RepairVerify:
			p.search()
		case fsm.RepairSearch:
			p.salvage()
		case fsm.RepairSalvage, fsm.RepairGiveUp:
			p.recheck()
		case fsm.RepairRecheck:
			p.updateCopies()
		default:
			p.end()
		}
	}
}

func (p *repairRun) volumes() []*fsm.Repository { return withVolumes(p.tx, p.repository.ID) }

// start creates a job of the present step, or notes why that is impossible.
func (p *repairRun) start(job CreateJob, volume *fsm.Repository) {
	for _, storage := range []string{cmp.Or(job.Node, volume.Primary()), job.Storage} {
		isAvailable := fsm.IsVolumeAvailable(p.tx.Tables, storage) || p.tx.CopyOn(volume, storage).IsMounted()
		if storage != "" && !isAvailable {
			p.Skipped = withNotes(p.Skipped, p.tx.NodeName(storage)+" is not available; "+
				"bring it back, or remove it if it is gone for good")
			return
		}
	}

	job.ID, job.Repository = fsm.DeriveID(p.ID, string(p.Step), fmt.Sprint(len(p.Jobs))), volume.ID
	if _, err := job.Apply(p.tx); err != nil {
		p.Skipped = withNotes(p.Skipped, err.Error())
		return
	}

	p.Jobs = append(p.Jobs, job.ID)
}

func (p *repairRun) scrub() {
	p.Step = fsm.RepairScrub
	isAway := func(c fsm.Replica) bool { return !c.IsMounted() }
	mounted := slices.DeleteFunc(p.tx.RemovableReplicas(p.volumes()...), isAway)

	for _, c := range append(p.tx.Copies(p.volumes()...), mounted...) {
		p.start(CreateJob{Kind: fsm.ScrubJob, Node: c.Storage, Full: p.Thorough}, c.Volume)
	}
}

// fetch lets the primaries ask the other copies. In a search, each also looks among its own deleted blobs.
func (p *repairRun) fetch(step fsm.RepairStep) {
	p.Step = step
	for _, volume := range p.volumes() {
		primary := p.tx.PrimaryCopy(volume)
		for _, source := range append(p.tx.Sources(volume), primary) {
			job := CreateJob{Kind: fsm.CopyJob, Node: primary.Storage, Storage: source.Storage}
			switch {
			case source.IsRemovable() && !source.IsAvailable(): // see [repairRun.checkRemovableDisks]
				continue
			case step == fsm.RepairSearch:
				job.Deleted = true
			case source.IsUnmerged():
				job.Merge = true
			case primary.Lost > 0 && !source.IsPrimary():
				job.Repair = true
			default:
				continue
			}

			p.start(job, volume)
		}
	}
}

func (p *repairRun) verify(step fsm.RepairStep) {
	p.Step, p.Verified = step, false
	job := CreateJob{Kind: fsm.VerifyJob, OnPrimary: true}
	if p.Thorough {
		job.Percent = 100
	}

	p.start(job, p.repository)
}

func (p *repairRun) search() {
	switch {
	case !p.Verified, p.hasUnverified():
		p.fetch(fsm.RepairSearch)
	case p.tx.LossesOf(p.repository).Blobs > 0:
		p.salvage() // the prune also forgets the lost blobs that nothing needs
	default:
		p.updateCopies()
	}
}

// hasUnverified reports whether backups may lack data whose loss no storage reports any more.
func (p *repairRun) hasUnverified() bool {
	return slices.ContainsFunc(slices.Collect(p.tx.BackupsIn(p.repository.ID)), (*fsm.Backup).IsUnchecked) ||
		len(p.tx.GivenUpBackups(p.repository.ID)) > 0 ||
		len(p.tx.DamagedInBin(p.repository.ID)) > 0 ||
		slices.ContainsFunc(p.volumes(), p.tx.BinMayLackData)
}

// mayMend reports whether a prune may run, and may find blobs missing. No storage reports those of a lost volume.
func (p *repairRun) mayMend() bool {
	mayLackBlobs := p.tx.LossesOf(p.repository).Blobs > 0 || len(p.repository.Volumes) > 0 || p.hasUnverified()
	return mayLackBlobs && fsm.WhyNoPrune(p.tx.Tables, p.repository) == ""
}

// salvage starts a prune that only mends.
func (p *repairRun) salvage() {
	p.Step = fsm.RepairSalvage
	if p.mayMend() {
		p.start(CreateJob{Kind: fsm.PruneJob, Repair: true}, p.repository)
	}
}

// recheck also lets each primary compare itself with itself. Its report of the remaining losses would come too late.
func (p *repairRun) recheck() {
	p.verify(fsm.RepairRecheck)
	for _, volume := range p.volumes() {
		job := CreateJob{Kind: fsm.CopyJob, Node: volume.Primary(), Storage: volume.Primary()}
		job.Repair, job.Deleted = true, true
		if p.tx.PrimaryCopy(volume).Lost > 0 {
			p.start(job, volume)
		}
	}
}

func (p *repairRun) updateCopies() {
	p.Step = fsm.RepairCopy
	for _, c := range p.tx.Copies(p.volumes()...) {
		if !c.IsPrimary() && !c.IsUnmerged() {
			p.start(CreateJob{Kind: fsm.CopyJob, Node: c.Storage, Storage: c.Volume.Primary()}, c.Volume)
		}
	}
}

func (p *repairRun) end() {
	p.Step, p.EndedAt = fsm.RepairDone, p.tx.At
	losses := p.tx.LossesOf(p.repository)
	if p.Losses = losses.String(); !p.tx.ReplaysBefore(15) {
		p.LossDigest = losses.Digest()
	}

	p.checkRemovableDisks(losses)
	p.Intact = p.Verified && p.Losses == "" && len(p.Skipped) == 0

	if !p.Verified && p.Losses == "" && len(p.Skipped) == 0 {
		p.Failures = withNotes(p.Failures, "run a backup, which stores a lost key file again; if the repository "+
			"stays unreadable, give its clients a new one: bcm client update CLIENT --new-repository")
	}

	for _, c := range p.tx.Copies(p.volumes()...) {
		if why := p.whyNotIntact(c); why != "" {
			p.Intact = false
			p.Failures = withNotes(p.Failures, "the copy on "+p.tx.NodeName(c.Storage)+" "+why)
		}
	}
}

// whyNotIntact returns a fault of a copy that neither the losses nor the skipped work explain.
func (p *repairRun) whyNotIntact(c fsm.Replica) string {
	switch {
	case c.DifferingBlobs > 0:
		return "differs from the primary; restore a backup from each, and drain the storage that was changed"
	case p.Losses != "" || len(p.Skipped) > 0:
		return ""
	case c.ScrubbedAt < p.StartedAt:
		return "was not read to its end"
	case c.Lost > 0 || c.IsUnmerged() || !c.IsPrimary() && c.AsOf < p.StartedAt:
		return "is not up to date yet"
	}

	return ""
}

// giveUp accepts all losses. The damaged backups stay, because most of their files may be intact.
func (p *repairRun) giveUp() error {
	tx, losses := p.tx, p.tx.LossesOf(p.repository)
	if err := checkNoneUnlisted(tx, p.repository.ID, p.repository.Name); err != nil {
		return err
	}

	for _, old := range losses.Backups {
		if err := tx.CheckAccess(tx.GuardsOf(old)...); err != nil {
			return err
		}
		why := old.ProtectionReason(tx.SureTime())
		if why != "" && !tx.ReplaysBefore(16) {
			return fsm.Errorf(fsm.Conflict, "nothing was given up, because backup %s is %s; "+
				"to accept its loss, first run bcm backup unpin or bcm backup release", old.ID, why)
		}

		b := *old
		b.GivenUp, b.DamagedAt = true, tx.At
		fsm.Put(tx, tx.Backups, &b)
	}

	for _, c := range losses.Copies {
		if c.Usage.Old {
			markMerged(tx, c.Repository, c.Storage, tx.Epoch()) // it stays until somebody reclaims it
			recordMerged(tx, c, c.Usage.Contents)
			continue
		}

		job := CreateJob{Kind: fsm.CopyJob, Node: c.Storage, Storage: c.Volume.Primary()}
		job.Trim = fsm.TrimAll
		p.start(job, c.Volume)
	}

	for _, c := range tx.Copies(p.volumes()...) {
		if c.IsPrimary() && c.Lost > 0 {
			p.start(CreateJob{Kind: fsm.ScrubJob, Node: c.Storage, GiveUp: true}, c.Volume)
		}
	}

	if losses.Blobs > 0 || p.mayMend() {
		p.start(CreateJob{Kind: fsm.PruneJob, Repair: true, GiveUp: true}, p.repository)
	}
	if len(p.Skipped) > 0 {
		return fsm.Errorf(fsm.Conflict, "nothing was given up: %s", p.Skipped[0])
	}

	return nil
}
