package vm

import (
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/digitalocean/go-libvirt"
)

// A stopped machine may be running on another host, with the same disks. So bcm never starts it. A helper machine,
// which has only these disks and can't write to them, serves them instead.

// element is a part of a machine's XML that the helper gets unchanged.
type element struct {
	XMLName    xml.Name
	Attributes []xml.Attr `xml:",any,attr"`
	Content    string     `xml:",innerxml"`
}

// imageElements are the parts of a disk's XML that say where its data is, and how to open it.
var imageElements = []string{"source", "backingStore", "auth", "encryption"}

// useHelper lets a helper serve the disks. libvirt ends it with the connection, so it needs no journal.
func (b *backupRun) useHelper() (stop func(), _ error) {
	definition, err := b.helperDefinition()
	if err != nil {
		return nil, err
	}

	helper := *b.domain
	helper.Domain, err = b.api.DomainCreateXML(definition, libvirt.DomainStartPaused|libvirt.DomainStartAutodestroy)
	if err != nil {
		return nil, fmt.Errorf("%s is off, and its disks can't be opened for reading: %w", b.Name, err)
	}

	b.server = &helper
	return func() { _ = b.api.DomainDestroy(helper.Domain) }, nil // it ends with the connection at the latest
}

func (b *backupRun) helperDefinition() (string, error) {
	var disks strings.Builder
	for unit, d := range b.drives {
		location, err := d.imageXML()
		if err != nil {
			return "", err
		}

		// IDE and SATA have no read-only disks.
		disks.WriteString(markup("<disk type='%s'><driver type='%s'/><target dev='%s' bus='scsi'/><readonly/>",
			d.Type, cmp.Or(d.Driver.Format, "raw"), d.Target.Name))
		fmt.Fprintf(&disks, "<address type='drive' unit='%d'/>%s</disk>", unit, location)
	}

	security, err := xml.Marshal(b.defined.Security)
	identity := markup("<name>%s</name><title>bcm reads the disks of %s</title>", "bcm-"+shortID(b.uuid()), b.Name)

	return "<domain type='qemu'>" + identity + string(security) +
		"<memory unit='MiB'>16</memory><os><type>hvm</type></os><devices>" +
		"<controller type='scsi' model='virtio-scsi'/><controller type='usb' model='none'/><memballoon model='none'/>" +
		disks.String() + "</devices></domain>", err
}

// imageXML returns the [imageElements] of a disk.
func (d *drive) imageXML() ([]byte, error) {
	var disk struct {
		Elements []element `xml:",any"`
	}
	if err := xml.Unmarshal([]byte("<disk>"+d.Content+"</disk>"), &disk); err != nil {
		return nil, err
	}

	return xml.Marshal(slices.DeleteFunc(disk.Elements, func(e element) bool {
		return !slices.Contains(imageElements, e.XMLName.Local)
	}))
}

// reportStop says that the machine was off, and warns if its disks may be outdated or inconsistent.
func (b *backupRun) reportStop(reason libvirt.DomainShutoffReason) error {
	b.Notes = append(b.Notes, b.Name+" was off, so its disks were read whole")
	b.cursor.ReadFrom = b.Name + ", which was off"

	// Nothing here shows whether a machine that was running now runs on another host.
	wasRunning := b.Parent.Identity == b.uuid() && b.Parent.ReadFrom != "" && b.before.StopReason != neverRan
	b.after.StopReason = neverRan
	if wasRunning || reason == libvirt.DomainShutoffMigrated {
		b.after.StopReason = wentOff
		b.cursor.HasGoneOff = true
		b.cursor.Risk = b.Name + " was running and is off now; if it runs on another host, " +
			"this copy of its disks is outdated or torn"
	}

	if b.after.HasBitmaps && !b.Source.TrackChanges {
		b.Warn("its images keep the task's bitmaps until it is backed up while it runs")
	}

	isSaved, err := b.api.DomainHasManagedSaveImage(b.Domain, 0)
	if isSaved != 0 {
		b.Warn(unfrozen + "the machine is saved with its memory")
	}

	return err
}

// The values of [state.StopReason]. Any other one, from before 0.14.0, means wentOff.
const (
	wentOff  = "went_off"
	neverRan = "shutdown" // since the task's first backup
)

// checkStillOff catches a start that the locks of QEMU have not prevented, as on some network disks.
func (b *backupRun) checkStillOff() error {
	state, err := b.status()
	if err == nil && state != libvirt.DomainShutoff {
		return errors.New(b.Name + " was started while its disks were read; run the backup again")
	}

	return err
}
