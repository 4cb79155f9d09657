package vm

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"bcm/internal/advice"

	"github.com/digitalocean/go-libvirt"
)

// A checkpoint is libvirt's record of a bitmap in each image. The bitmaps outlast the record, and then block
// snapshots and resizes.

func (b *backupRun) checkpointPrefix() string { return "bcm-" + b.TaskID + "-" }

func checkpointXML(name, disks, more string) string {
	head := markup("<name>%s</name>", name) + more
	return "<domaincheckpoint>" + head + "<disks>" + disks + "</disks></domaincheckpoint>"
}

// dropOldBitmaps removes the task's bitmaps except for the parent's, which it forgets if that is gone.
func (b *backupRun) dropOldBitmaps() error {
	kept, isClean, err := b.dropCheckpoints()
	if kept == "" {
		b.before.Disks = nil
	}

	mayHaveStrays := b.after.HasBitmaps || b.Source.TrackChanges
	if err != nil || isClean && (kept != "" || !mayHaveStrays) {
		return err
	}

	b.after.HasBitmaps = !b.dropStrays(kept) || kept != ""
	return nil
}

// dropCheckpoints returns the one that it has kept. isClean is false if bitmaps of the others may be left.
func (b *backupRun) dropCheckpoints() (kept string, isClean bool, _ error) {
	all, _, err := b.api.DomainListAllCheckpoints(b.Domain, 1, 0)
	isClean = true

	for _, c := range all {
		switch {
		case !strings.HasPrefix(c.Name, b.checkpointPrefix()):
		case c.Name == b.before.Checkpoint && b.Source.TrackChanges:
			kept = c.Name
		case b.api.DomainCheckpointDelete(c, 0) != nil: // an image lacks its bitmap
			isClean = false
			err = errors.Join(err, b.api.DomainCheckpointDelete(c, libvirt.DomainCheckpointDeleteMetadataOnly))
		}
	}

	return kept, isClean, err
}

// dropStrays removes the task's bitmaps that libvirt doesn't know, and reports whether all are gone.
func (b *backupRun) dropStrays(kept string) bool {
	strays, err := b.findStrays(kept)
	if len(strays) > 0 {
		for _, name := range slices.Sorted(maps.Keys(strays)) {
			b.dropBitmap(name)
		}

		strays, err = b.findStrays(kept)
	}

	if err != nil {
		b.Warn("the images may keep old bitmaps, which can't be listed: " + err.Error())
	}
	for name, image := range strays {
		b.Warn(fmt.Sprintf("an old bitmap stays; when the machine is off, run: qemu-img bitmap --remove %s %s",
			advice.Quote(image), name))
	}

	return err == nil && len(strays) == 0
}

// findStrays returns an image for each of the task's other bitmaps. Only QEMU can list them; libvirt notes the
// question in the machine's log as "custom-monitor".
func (b *backupRun) findStrays(kept string) (map[string]string, error) {
	const query = `{"execute": "query-named-block-nodes", "arguments": {"flat": true}}`

	text, err := b.api.QEMUDomainMonitorCommand(b.Domain, query, 0)
	if err != nil {
		return nil, err
	}

	var answer struct {
		Return []struct {
			File    string
			Bitmaps []struct{ Name string } `json:"dirty-bitmaps"`
		}
	}
	if err := json.Unmarshal([]byte(text), &answer); err != nil {
		return nil, err
	}

	strays := map[string]string{}
	for _, node := range answer.Return {
		for _, bitmap := range node.Bitmaps {
			if strings.HasPrefix(bitmap.Name, b.checkpointPrefix()) && bitmap.Name != kept {
				strays[bitmap.Name] = node.File
			}
		}
	}

	return strays, nil
}

// dropBitmap gives a bitmap a checkpoint for each disk and deletes that, since libvirt also reaches backing images.
// That fails for the disks without the bitmap.
func (b *backupRun) dropBitmap(name string) {
	created := fmt.Sprintf("<creationTime>%d</creationTime>", time.Now().Unix())

	for _, d := range b.drives {
		definition := checkpointXML(name, markup("<disk name='%s' checkpoint='bitmap'/>", d.Target.Name), created)
		c, err := b.api.DomainCheckpointCreateXML(b.Domain, definition, uint32(libvirt.DomainCheckpointCreateRedefine))
		if err == nil && b.api.DomainCheckpointDelete(c, 0) != nil {
			_ = b.api.DomainCheckpointDelete(c, libvirt.DomainCheckpointDeleteMetadataOnly) // the caller looks again
		}
	}
}
