package vm

import (
	"cmp"
	"context"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/digitalocean/go-libvirt"

	"bcm/agent/backup/workload"
	"bcm/fsm"
)

// state is a stored format; see [workload.Cursor].
type state struct {
	Checkpoint string            `json:"checkpoint,omitempty"`
	Disks      map[string]string `json:"disks,omitempty"` // the fingerprints of those that have a bitmap in it
	LastFull   uint64            `json:"last_full"`       // the position of the last backup that has read everything

	HasBitmaps bool `json:"has_bitmaps,omitempty"` // an image may have some of the task's
	// StopReason says since when the machine is off; "" if it was running.
	StopReason string `json:"stop_reason,omitempty"`
}

// backupRun is a backup of a machine. The position of its cursor counts the backups.
type backupRun struct {
	*workload.Run
	*domain
	cursor        workload.Cursor
	before, after state

	server  *domain     // serves the disks: the machine itself, or a helper if it is off
	defined description // for its next start
	drives  []drive
	scratch string
}

// Backup implements [workload.Kind].
func Backup(ctx context.Context, run *workload.Run) (c workload.Cursor, _ error) {
	d, err := connect(ctx, run.Source.VM)
	if err != nil {
		return c, err
	}
	defer d.close()

	lock, err := d.lock(ctx)
	if err != nil {
		return c, err
	}
	defer lock.Close()

	cleanUp, err := guard(ctx, d.Name)
	if err != nil {
		return c, err
	}

	b := &backupRun{Run: run, domain: d, server: d}
	b.after.Disks = map[string]string{}
	b.cursor.Identity, b.cursor.Position = d.uuid(), run.Parent.Position+1
	if run.Parent.Identity != d.uuid() || json.Unmarshal(run.Parent.State, &b.before) != nil {
		b.before = state{}
	}

	b.cursor.ReadFrom = d.Name + ", which was running"
	b.after.HasBitmaps = b.before.HasBitmaps || b.before.Checkpoint != ""

	err = b.storeAndCleanUp(ctx, cleanUp)
	b.cursor.State, _ = json.Marshal(b.after) // it has only texts and numbers

	return b.cursor, err
}

func (b *backupRun) storeAndCleanUp(ctx context.Context, cleanUp func() error) (err error) {
	defer func() {
		failure := cleanUp()
		if failure != nil && err != nil {
			err = fmt.Errorf("%w; and afterwards: %w", err, failure)
		} else if failure != nil {
			b.cursor.Risk, b.cursor.HasGoneOff = failure.Error(), false
			b.Warn(b.cursor.Risk)
		}
	}()

	_ = b.cleanUp() // what is left of an earlier backup fails a later step
	if err := b.storeDefinition(ctx); err != nil {
		return err
	}

	state, reason, err := b.api.DomainGetState(b.Domain, 0)
	if err != nil {
		return err
	}
	if libvirt.DomainState(state) == libvirt.DomainShutoff {
		return b.storeStopped(ctx, libvirt.DomainShutoffReason(reason))
	}

	return b.storeRunning(ctx)
}

func (b *backupRun) storeRunning(ctx context.Context) error {
	if err := b.checkNoJob(); err != nil {
		return err
	}

	desc, err := b.describe()
	if err := cmp.Or(err, b.selectDrives(&desc), b.storeFirmware(ctx, &desc), b.dropOldBitmaps()); err != nil {
		return err
	}
	if b.scratch, err = b.makeScratch(&desc); err != nil {
		return err
	}

	b.planTracking()
	if err := b.whileFrozen(b.begin); err != nil {
		return err
	}

	return b.storeDisks(ctx)
}

// storeStopped tracks no changes, because a bitmap would have to be written into the images.
func (b *backupRun) storeStopped(ctx context.Context, reason libvirt.DomainShutoffReason) error {
	if err := b.reportStop(reason); err != nil {
		return err
	}
	if err := b.selectDrives(&b.defined); err != nil {
		return err
	}
	if err := b.storeFirmware(ctx, &b.defined); err != nil {
		return err
	}

	stopHelper, err := b.useHelper()
	if err != nil {
		return err
	}
	defer stopHelper()

	desc, err := b.server.describe()
	if err != nil {
		return err
	}
	if b.scratch, err = b.makeScratch(&desc); err != nil {
		return err
	}

	b.before.Disks = nil
	if err := b.begin(); err != nil {
		return err
	}

	return cmp.Or(b.storeDisks(ctx), b.checkStillOff())
}

func (b *backupRun) storeDefinition(ctx context.Context) error {
	text, err := b.api.DomainGetXMLDesc(b.Domain, libvirt.DomainXMLInactive|libvirt.DomainXMLSecure) // with passwords
	if err == nil {
		err = xml.Unmarshal([]byte(text), &b.defined)
	}
	if err != nil {
		return err
	}

	file := workload.File{Path: "domain.xml", Mode: 0o600, Modified: time.Now()}
	return b.Builder.Add(ctx, file, strings.NewReader(text))
}

// checkNoJob returns an error if the machine has another job: libvirt would wait for that with the guest frozen.
func (b *backupRun) checkNoJob() error {
	job, _, err := b.api.DomainGetJobStats(b.Domain, 0)
	if err == nil && libvirt.DomainJobType(job) != libvirt.DomainJobNone {
		err = fmt.Errorf("%s has another job, such as a backup or a migration; see virsh domjobinfo %[1]s", b.Name)
	}

	return err
}

func (b *backupRun) selectDrives(desc *description) error {
	for _, d := range desc.Disks {
		switch lacking := (fsm.Omission{Path: d.Target.Name}); {
		case d.isRemovable():
		case d.Device == "lun" || d.Type == "vhostuser" || d.Shared != nil:
			b.Omit(lacking, "QEMU can't hold this disk still, because it is passed through or shared; "+
				"back it up inside the guest")
		default:
			b.drives = append(b.drives, d)
		}
	}

	b.compareDefinition(desc)
	if len(b.drives) == 0 {
		return errors.New(b.Name + " has no disk that can be read")
	}

	return nil
}

// compareDefinition reports where the images don't fit domain.xml.
func (b *backupRun) compareDefinition(running *description) {
	for _, d := range b.defined.Disks {
		if !d.isRemovable() && !slices.ContainsFunc(running.Disks, d.hasTargetOf) {
			b.Omit(fsm.Omission{Path: d.Target.Name}, "this disk is attached only from the machine's next start on")
		}
	}

	for _, d := range b.drives {
		if !slices.ContainsFunc(b.defined.Disks, d.hasTargetOf) {
			b.Warn("domain.xml lacks the disk " + d.Target.Name + ", which was attached without --config")
		}
	}
}
