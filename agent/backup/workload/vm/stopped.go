package vm

import (
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"os"
	"regexp"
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

	switch b.after.StopReason = b.stopReason(reason); b.after.StopReason {
	case migrated:
		b.cursor.Risk = b.Name + " has migrated to another host, so this copy of its disks may be outdated or torn; " +
			"back it up on the host where it runs"
	case unknownReason:
		b.cursor.Risk = "libvirt has forgotten why " + b.Name + " is off, so it may have migrated to another host; " +
			"back it up where it runs, or start it here once"
	}

	if b.cursor.Risk != "" {
		b.Warn(b.cursor.Risk)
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

// The reasons for [state.StopReason] that matter.
const (
	migrated      = "migrated"
	unknownReason = "unknown"
	otherReason   = "shutdown"
)

// stopReason also works after a restart of libvirt, which then remembers the reason only in the machine's log.
func (b *backupRun) stopReason(reason libvirt.DomainShutoffReason) string {
	hasBeenRunning := b.Parent.Identity == b.uuid() && b.before.StopReason == "" && b.Parent.ReadFrom != ""

	switch {
	case reason == libvirt.DomainShutoffMigrated:
		return migrated
	case reason != libvirt.DomainShutoffUnknown:
		return otherReason
	case hasBeenRunning:
		return cmp.Or(b.loggedStopReason(), unknownReason)
	}

	return cmp.Or(b.loggedStopReason(), b.before.StopReason, otherReason)
}

// logEvents matches the lines for the start and the end of a machine. libvirt doesn't translate them.
var logEvents = regexp.MustCompile(`(?m)^[-+:. \d]+: (starting up|shutting down, reason=(\S+))`)

// loggedStopReason returns "" if the log doesn't tell.
func (d *domain) loggedStopReason() string {
	text, _ := os.ReadFile(d.logFile())
	events := logEvents.FindAllSubmatch(text, -1)

	switch {
	case len(events) == 0:
		return ""
	case string(events[len(events)-1][2]) == migrated:
		return migrated
	}

	return otherReason // after a start without an end, the host has crashed
}

// checkStillOff catches a start that the locks of QEMU have not prevented, as on some network disks.
func (b *backupRun) checkStillOff() error {
	state, err := b.status()
	if err == nil && state != libvirt.DomainShutoff {
		return errors.New(b.Name + " was started while its disks were read; run the backup again")
	}

	return err
}
