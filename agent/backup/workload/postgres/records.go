package postgres

import (
	"encoding/binary"
	"time"

	"bcm/fsm/table"
)

// The format of the log, from PostgreSQL's xlog_internal.h and xlogrecord.h.
const (
	pageSize         = 8 << 10
	pageHeaderSize   = 24
	longHeaderSize   = 40
	recordHeaderSize = 24

	continuesRecord = 1 // flags of a page
	hasLongHeader   = 2
)

// The types of records: their resource manager, and their operation.
const (
	backupEnd        = 0x0050
	parameterChange  = 0x0060
	commit           = 0x0100
	prepare          = 0x0110
	abort            = 0x0120
	commitPrepared   = 0x0130
	abortPrepared    = 0x0140
	createTablespace = 0x0500
)

var byteOrder = binary.LittleEndian

// record is the beginning of an entry of the log.
type record struct {
	at   position
	head [64]byte
}

func (r *record) kind() int { return int(r.head[17])<<8 | int(r.head[16]&0xf0) }

// data returns the beginning of the content. The record must refer to no block of a table.
func (r *record) data() []byte {
	const origin, topTransaction, longLength = 253, 252, 254

	rest := r.head[recordHeaderSize:]
	if rest[0] == origin {
		rest = rest[3:]
	}
	if rest[0] == topTransaction {
		rest = rest[5:]
	}
	if rest[0] == longLength {
		return rest[5:]
	}

	return rest[2:]
}

// transactionTime returns 0 unless the record ends or prepares a transaction.
func (r *record) transactionTime() table.Time {
	const hasDetails, year2000 = 0x80, table.Time(946_684_800 * time.Second)

	offset := 0
	switch r.kind() &^ hasDetails {
	case commit, abort, commitPrepared, abortPrepared:
	case prepare:
		offset = 16
	default:
		return 0
	}

	return year2000.Add(time.Duration(byteOrder.Uint64(r.data()[offset:])) * time.Microsecond)
}

func (r *record) ends(b *base) bool {
	return r.kind() == backupEnd && position(byteOrder.Uint64(r.data())) == b.Start
}

// obstacle returns a break if a recovery can't pass the record, or would write into the original's folders. It
// renews the link of a tablespace even if the base has that already.
func (r *record) obstacle() error {
	switch kind := r.kind(); {
	case kind == parameterChange && byteOrder.Uint32(r.data()[20:]) == 0:
		return logBreak("the server has run with wal_level = minimal")
	case kind == createTablespace:
		return logBreak("a tablespace was added, which needs a new copy of the server's files")
	}

	return nil
}

// maxPrepared returns max_prepared_transactions if the record has changed settings, and otherwise 0.
func (r *record) maxPrepared() uint32 {
	if r.kind() != parameterChange {
		return 0
	}
	return byteOrder.Uint32(r.data()[12:])
}

// recordScanner finds the records in the segments that are written to it.
type recordScanner struct {
	found func(*record)

	page         []byte
	current      record
	seen, length int // of the current record
}

func (s *recordScanner) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		n := min(len(rest), pageSize-len(s.page))
		if s.page, rest = append(s.page, rest[:n]...), rest[n:]; len(s.page) == pageSize {
			s.scanPage()
			s.page = s.page[:0]
		}
	}

	return len(p), nil
}

func (s *recordScanner) scanPage() {
	flags, address := byteOrder.Uint16(s.page[2:]), position(byteOrder.Uint64(s.page[8:]))
	offset := pageHeaderSize
	if flags&hasLongHeader != 0 {
		offset = longHeaderSize
	}

	if flags&continuesRecord != 0 { // otherwise, a crash has cut off any unfinished record
		remaining := int(byteOrder.Uint32(s.page[16:]))
		if remaining == s.length-s.seen {
			s.extend(s.page[offset:])
		}
		offset += aligned(remaining)
	}

	for ; offset < pageSize; offset += aligned(s.length) {
		s.current, s.seen = record{at: address + position(offset)}, 0
		if s.length = int(byteOrder.Uint32(s.page[offset:])); s.length < recordHeaderSize {
			return // the rest of the segment is unused
		}

		s.extend(s.page[offset:])
	}
}

func (s *recordScanner) extend(part []byte) {
	part = part[:min(len(part), s.length-s.seen)]
	copy(s.current.head[min(s.seen, len(s.current.head)):], part)

	if s.seen += len(part); s.seen == s.length {
		s.found(&s.current)
	}
}

func aligned(length int) int { return (length + 7) &^ 7 }
