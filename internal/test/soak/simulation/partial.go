package simulation

import (
	"encoding/binary"
	"errors"

	"bcm/internal/test/soak/choice"
)

// addPartialImage gives a source a disk image whose backing file no task has. Its client must not be protected
// until a person accepts that. From then on, all its backups have a harmless warning.
func addPartialImage(s *Simulation, r *choice.Source) error {
	const backingAt, backing = 128, "/etc/passwd"

	src := s.pickSource(r)
	if src.hasImage || len(s.faults) > 0 {
		return errUnhealthy
	}

	header := make([]byte, 512)
	copy(header, "QFI\xfb\x00\x00\x00\x02")
	binary.BigEndian.PutUint64(header[8:], backingAt)
	binary.BigEndian.PutUint32(header[16:], uint32(len(backing)))
	copy(header[backingAt:], backing)

	src.hasImage = true
	if err := errors.Join(src.replace("disk.qcow2", header, attributesOf(header)), s.backUpSource(src)); err != nil {
		return err
	}

	s.settle()
	if s.isProtected(src.client) {
		return True.broken("%s is protected by an image without its backing file", src.client)
	}

	newest, err := s.newestListed(src)
	if newest == nil {
		return err
	}

	err = s.accept(newest.ID)
	src.imageAccepted = err == nil

	return err
}

// lacksAcceptance explains an alert about a partial image, unless its task has an acceptance.
func lacksAcceptance(s *Simulation, a shownAlert) bool {
	src := s.sources[firstName(a.Object.Name)]
	return src != nil && src.hasImage && (!src.imageAccepted || s.wentBack)
}
