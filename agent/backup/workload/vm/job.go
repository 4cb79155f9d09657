package vm

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"html"
	"maps"

	"github.com/digitalocean/go-libvirt"

	"bcm/fsm"
)

const bitmapName = "bcm" // in an export

const unfrozen = "the guest was not frozen, so its disks are as after a power failure: "

func shortID(of string) string { return fsm.DeriveID("vm", of)[:12] }

// planTracking decides for each disk whether it gets a bitmap, and whether that of the parent can be trusted.
func (b *backupRun) planTracking() {
	for _, d := range b.drives {
		fingerprint := d.fingerprint()
		if b.Source.TrackChanges && fingerprint != "" {
			b.after.Disks[d.Target.Name] = fingerprint
		} else if b.Source.TrackChanges {
			b.Notes = append(b.Notes, d.Target.Name+": only writable qcow2 images can track their changes, "+
				"and only if their backing images are files")
		}
	}

	maps.DeleteFunc(b.before.Disks, func(name, was string) bool { return b.Full || b.after.Disks[name] != was })
}

// whileFrozen calls do with the guest's file systems frozen, if the guest can do that.
func (b *backupRun) whileFrozen(do func() error) error {
	switch state, err := b.status(); {
	case err != nil:
		return err
	case state != libvirt.DomainRunning:
		b.Warn(unfrozen + "the machine is paused")
		return do()
	}

	if err := b.writeJournal(journal{Frozen: true}); err != nil {
		return err
	}

	frozen, refusal := b.api.DomainFsfreeze(b.Domain, nil, 0)
	if refusal != nil {
		b.Warn(fmt.Sprintf("%s%v; install and start qemu-guest-agent in the guest, and give it a channel: virt-xml %s "+
			"--add-device --channel unix,target.type=virtio,target.name=%s",
			unfrozen, refusal, b.Name, guestAgentChannel))
	}
	if isAnswerOfGuest(refusal) { // it has undone its part, and a thaw could end another program's freeze
		return cmp.Or(b.writeJournal(journal{}), do())
	}

	err := do()

	switch thawed, thawErr := b.thaw(); {
	case refusal != nil:
	case thawErr != nil: // only this tells that Windows has given the freeze up; the clean-up tries again
		b.Warn(unfrozen + "its thaw has failed: " + thawErr.Error())
	case thawed < frozen:
		b.Warn(unfrozen + "it was thawed too early")
	}

	return err
}

// isAnswerOfGuest is false if the guest's agent may still be working on a command. libvirt translates its texts.
func isAnswerOfGuest(err error) bool {
	return hasCode(err, libvirt.ErrInternalError) || hasCode(err, libvirt.ErrAgentCommandFailed)
}

// begin starts the job. If libvirt refuses the parent's checkpoint or a new one, it does without.
func (b *backupRun) begin() error {
	err := b.tryBegin()
	if err != nil && len(b.before.Disks) > 0 {
		b.Notes = append(b.Notes, "everything was read, because the changes are unknown: "+err.Error())
		b.before.Disks = nil
		err = b.tryBegin()
	}

	refusal := err
	if err != nil && len(b.after.Disks) > 0 {
		b.after.Disks = nil
		if err = b.tryBegin(); err == nil {
			b.Warn("changes can't be tracked: " + refusal.Error() + "; old images need qemu-img amend -o compat=1.1")
		}
	}

	if err != nil {
		return fmt.Errorf("%w; if QEMU may not write to %s, allow that; for AppArmor: echo '%[2]s/bcm-vm-*/* rwk,' "+
			">>/etc/apparmor.d/local/abstractions/libvirt-qemu", err, scratchParent())
	}

	return nil
}

func (b *backupRun) tryBegin() error {
	var exports, bitmaps string
	for _, d := range b.drives {
		name, mode := d.Target.Name, "backupmode='full'"
		if b.before.Disks[name] != "" {
			mode = markup("backupmode='incremental' incremental='%s' exportbitmap='%s'",
				b.before.Checkpoint, bitmapName)
		}
		if b.after.Disks[name] != "" {
			bitmaps += markup("<disk name='%s' checkpoint='bitmap'/>", name)
		}

		exports += "<disk type='file' " + mode + markup(" name='%s'><scratch file='%s/%[1]s'/></disk>", name, b.scratch)
	}

	var checkpoint libvirt.OptString
	if b.after.Checkpoint = ""; bitmaps != "" {
		b.after.Checkpoint = b.checkpointPrefix() + shortID(rand.Text()) // an image may still have any earlier name
		b.after.HasBitmaps = true
		checkpoint = append(checkpoint, checkpointXML(b.after.Checkpoint, bitmaps, ""))
	}

	server := markup("<server transport='unix' socket='%s'/>", b.socket())

	return b.api.DomainBackupBegin(b.server.Domain,
		"<domainbackup mode='pull'>"+server+"<disks>"+exports+"</disks></domainbackup>", checkpoint, 0)
}

func (b *backupRun) socket() string { return b.scratch + "/nbd" }

// markup is like [fmt.Sprintf] for XML.
func markup(format string, texts ...string) string {
	escaped := make([]any, len(texts))
	for i, text := range texts {
		escaped[i] = html.EscapeString(text)
	}
	return fmt.Sprintf(format, escaped...)
}
