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
}

// backupRun is a backup of a machine. The position of its cursor counts the backups.
type backupRun struct {
	*workload.Run
	*domain
	cursor        workload.Cursor
	before, after state

	wasOff  bool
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

	release, err := guard(ctx, d.Name)
	if err != nil {
		return c, err
	}

	b := &backupRun{Run: run, domain: d, after: state{Disks: map[string]string{}}}
	b.cursor.Identity, b.cursor.Position = d.uuid(), run.Parent.Position+1
	if run.Parent.Identity != d.uuid() || json.Unmarshal(run.Parent.State, &b.before) != nil {
		b.before = state{}
	}

	err = b.storeAndRelease(ctx, release)
	b.cursor.State, _ = json.Marshal(b.after) // it has only texts and numbers

	return b.cursor, err
}

func (b *backupRun) storeAndRelease(ctx context.Context, release func() error) (err error) {
	defer func() {
		failure := release()
		if failure != nil && b.wasOff {
			failure = fmt.Errorf("%s may still be paused; use virsh resume or virsh destroy: %w", b.Name, failure)
		}

		if failure != nil && err != nil {
			err = fmt.Errorf("%w; and afterwards: %w", err, failure)
		} else if failure != nil {
			b.cursor.Risk = failure.Error()
			b.Warn(b.cursor.Risk)
		}
	}()

	_ = b.release() // what is left of an earlier backup fails a later step
	if err := b.storeDefinition(ctx); err != nil {
		return err
	}
	if err := b.activate(); err != nil {
		return err
	}

	desc, err := b.describe()
	if err := cmp.Or(err, b.selectDrives(&desc), b.storeFirmware(ctx, &desc), b.dropCheckpoints()); err != nil {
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

// activate makes sure that QEMU runs, and has no other job: libvirt would wait for that with the guest frozen.
func (b *backupRun) activate() error {
	state, err := b.status()
	if err != nil {
		return err
	}
	if b.wasOff = state == libvirt.DomainShutoff; b.wasOff {
		return b.startPaused()
	}

	job, _, err := b.api.DomainGetJobStats(b.Domain, 0)
	if err == nil && libvirt.DomainJobType(job) != libvirt.DomainJobNone {
		err = fmt.Errorf("%s has another job, such as a backup or a migration; see virsh domjobinfo %[1]s", b.Name)
	}

	return err
}

func (b *backupRun) startPaused() error {
	switch isSaved, err := b.api.DomainHasManagedSaveImage(b.Domain, 0); {
	case err != nil:
		return err
	case isSaved != 0:
		return fmt.Errorf("%s is saved with its memory, which a backup would discard; run: virsh start %[1]s", b.Name)
	}

	if _, err := b.api.DomainCreateWithFlags(b.Domain, uint32(libvirt.DomainStartPaused)); err != nil {
		return fmt.Errorf("%s is off, and can't be started in a paused state to read its disks: %w", b.Name, err)
	}

	return b.writeJournal(journal{Started: true})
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
