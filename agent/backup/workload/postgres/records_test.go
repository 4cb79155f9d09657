package postgres

import (
	"slices"
	"testing"
)

// samplePages returns two pages with a commit, a record that continues on the second page, and the end of a backup.
func samplePages() []byte {
	log := make([]byte, 2*pageSize)
	put := func(offset, length, kind int) int {
		byteOrder.PutUint32(log[offset:], uint32(length))
		log[offset+16], log[offset+17] = byte(kind), byte(kind>>8)

		return offset + aligned(length)
	}

	const continued = 100
	second := put(pageHeaderSize, 34, commit)
	put(second, pageSize-second+continued, createTablespace)

	byteOrder.PutUint16(log[pageSize+2:], continuesRecord)
	byteOrder.PutUint64(log[pageSize+8:], pageSize)
	byteOrder.PutUint32(log[pageSize+16:], continued)
	put(pageSize+pageHeaderSize+aligned(continued), 34, backupEnd)

	return log
}

// recordsOf returns the records of a log that arrives in pieces of one size.
func recordsOf(log []byte, pieceSize int) (found []record) {
	scanner := &recordScanner{found: func(r *record) { found = append(found, *r) }}
	for piece := range slices.Chunk(log, pieceSize) {
		_, _ = scanner.Write(piece) // it never fails
	}

	return found
}

func TestRecordContinuesOnTheNextPage(t *testing.T) {
	var kinds []int
	for _, r := range recordsOf(samplePages(), 1000) {
		kinds = append(kinds, r.kind())
	}

	if want := []int{commit, createTablespace, backupEnd}; !slices.Equal(kinds, want) {
		t.Errorf("got the records %x, want %x", kinds, want)
	}
}

// A damaged log crashes nothing, and its records don't depend on how the network cuts it. The fuzzer overwrites a
// part of the sample, because it is slow with inputs of whole pages.
func FuzzRecords(f *testing.F) {
	f.Add([]byte{0xff, 0xff}, uint16(pageHeaderSize), uint16(1))
	f.Add([]byte{0, 0, 0, 0}, uint16(pageSize+16), uint16(pageSize))
	f.Add([]byte{continuesRecord | hasLongHeader}, uint16(2), uint16(100))

	f.Fuzz(func(t *testing.T, damage []byte, at, pieceSize uint16) {
		log := samplePages()
		copy(log[int(at)%len(log):], damage)

		found := recordsOf(log, len(log))
		if inPieces := recordsOf(log, int(pieceSize)+1); !slices.Equal(found, inPieces) {
			t.Errorf("got %d records in pieces, and %d at once", len(inPieces), len(found))
		}

		for _, r := range found {
			r.transactionTime()
			r.ends(&base{})
			r.maxPrepared()
			_ = r.obstacle() // any answer will do
		}
	})
}
