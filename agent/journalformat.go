package agent

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"bcm/fsm"
	"bcm/fsm/table"
)

// event is the kind of a journal record.
type event string

const (
	eventAccepted     event = "accepted"     // the order has arrived
	eventStarted      event = "started"      // the role is about to start
	eventFinished     event = "finished"     // the role has returned; Outcome is its result
	eventInterrupted  event = "lost"         // interrupted; Reason says why
	eventAcknowledged event = "acknowledged" // a manager has accepted the result, or refused it with the code Refused
)

// knownEvents lists the kinds known to this version.
var knownEvents = []event{eventAccepted, eventStarted, eventFinished, eventInterrupted, eventAcknowledged}

// record is one record of the journal. It never contains the secrets of an order.
type record struct {
	Event   event         `cbor:"event"`
	At      table.Time    `cbor:"at"`
	ID      string        `cbor:"id"`
	Attempt int32         `cbor:"attempt"`
	Kind    fsm.OrderKind `cbor:"kind,omitempty"`    // accepted only
	Fence   *fsm.Fence    `cbor:"fence,omitempty"`   // accepted only
	Outcome *fsm.Outcome  `cbor:"outcome,omitempty"` // finished only
	Reason  string        `cbor:"reason,omitempty"`  // interrupted only
	Cause   fsm.Cause     `cbor:"cause,omitempty"`   // interrupted only
	Refused fsm.Code      `cbor:"refused,omitempty"` // acknowledged only

	Repository    string       `cbor:"repository,omitempty"` // accepted only
	Cleanup       *fsm.Order   `cbor:"cleanup,omitempty"`    // started only, see [Cleaner]
	CleanupResult *fsm.Cleanup `cbor:"cleaned,omitempty"`    // finished and interrupted only
}

// forDisk returns the record as it is written to disk.
func (r record) forDisk() record {
	r.Outcome = withoutAllWarnings(r.Outcome)
	return r
}

// withoutAllWarnings returns the outcome without the full list of warnings, which can be large
// while the journal keeps outcomes for months. If the agent stops before it has reported the list,
// only the agent's log has it.
func withoutAllWarnings(o *fsm.Outcome) *fsm.Outcome {
	if o == nil || o.AllWarnings == nil {
		return o
	}

	short := *o
	short.AllWarnings = nil
	return &short
}

// The journal file begins with a line that names its format. Frames follow: magic number,
// payload length, CRC-32C of length and payload, payload.
const (
	journalFormat   = "bcm-journal 1\n"
	frameMagic      = 0x626a726e
	frameHeaderSize = 12
	maxPayload      = 1 << 20
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// appendFrame appends the frame of one record to b.
func appendFrame(b []byte, r record) ([]byte, error) {
	payload, err := table.Encode(r)
	if err != nil {
		return nil, fmt.Errorf("journal record: %w", err)
	}
	if len(payload) > maxPayload {
		return nil, fmt.Errorf("journal record has %d bytes, the limit is %d", len(payload), maxPayload)
	}

	b = binary.BigEndian.AppendUint32(b, frameMagic)
	b = binary.BigEndian.AppendUint32(b, uint32(len(payload)))
	b = binary.BigEndian.AppendUint32(b, checksum(uint32(len(payload)), payload))

	return append(b, payload...), nil
}

func checksum(length uint32, payload []byte) uint32 {
	var head [4]byte
	binary.BigEndian.PutUint32(head[:], length)
	return crc32.Update(crc32.Checksum(head[:], castagnoli), castagnoli, payload)
}

// parseFrame returns the payload and size of the frame at the start of b. ok is false if there is
// no complete one.
func parseFrame(b []byte) (payload []byte, size int, ok bool) {
	if len(b) < frameHeaderSize || binary.BigEndian.Uint32(b) != frameMagic {
		return nil, 0, false
	}

	n := binary.BigEndian.Uint32(b[4:])
	if n > maxPayload || uint32(len(b)-frameHeaderSize) < n {
		return nil, 0, false
	}

	payload = b[frameHeaderSize : frameHeaderSize+n]
	if checksum(n, payload) != binary.BigEndian.Uint32(b[8:]) {
		return nil, 0, false
	}

	return payload, frameHeaderSize + int(n), true
}

// damageError says where and why a journal can't be read.
type damageError struct {
	Offset int
	Reason string
}

func (e *damageError) Error() string {
	return fmt.Sprintf("damaged at byte %d: %s", e.Offset, e.Reason)
}

// readJournal returns all records of a file and the length of its readable part. An incomplete
// frame at the end is ignored: the process died while writing it and never acted on it. If a
// complete frame follows an unreadable part, the file is damaged and the error is a
// [*damageError].
func readJournal(data []byte) (records []record, validSize int, err error) {
	if len(data) < len(journalFormat) && bytes.HasPrefix([]byte(journalFormat), data) {
		return nil, 0, nil // the process died while creating the file
	}

	if !bytes.HasPrefix(data, []byte(journalFormat)) {
		if bytes.HasPrefix(data, []byte("bcm-journal ")) {
			return nil, 0, &damageError{0, "it was written by a newer version of bcm; install that one"}
		}
		return nil, 0, &damageError{0, "it does not begin like a journal"}
	}

	validSize = len(journalFormat)
	for validSize < len(data) {
		payload, size, ok := parseFrame(data[validSize:])
		if !ok {
			if next := nextFrame(data[validSize:]); next > 0 {
				return nil, validSize, &damageError{
					Offset: validSize,
					Reason: fmt.Sprintf("unreadable, though whole records follow at byte %d", validSize+next),
				}
			}

			return records, validSize, nil
		}

		var r record
		if err := table.Decode(payload, &r); err != nil {
			return nil, validSize, &damageError{validSize, fmt.Sprintf("a whole record of unknown form (%v)", err)}
		}

		records = append(records, r)
		validSize += size
	}

	return records, validSize, nil
}

// nextFrame returns the offset of the first complete frame after the start of b, 0 if there is
// none.
func nextFrame(b []byte) int {
	mark := binary.BigEndian.AppendUint32(nil, frameMagic)
	for at := 1; at < len(b); at++ {
		i := bytes.Index(b[at:], mark)
		if i < 0 {
			return 0
		}

		at += i
		if _, _, ok := parseFrame(b[at:]); ok {
			return at
		}
	}

	return 0
}
