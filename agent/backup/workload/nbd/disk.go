package nbd

import (
	"fmt"
	"io"
	"slices"
	"syscall"

	"bcm/agent/backup/workload"
)

const (
	requestMagic uint32 = 0x25609513
	chunkMagic   uint32 = 0x668e33ef

	commandRead       uint16 = 0
	commandDisconnect uint16 = 2
	commandStatus     uint16 = 7

	chunkData   = 1
	chunkZeros  = 2
	chunkStatus = 5
	chunkError  = 1 << 15
	isLastChunk = 1

	isDirty = 1
	isZero  = 2 // the other bit, for a hole, doesn't promise zeros

	statusWindow = 1 << 30
)

// Disk implements [workload.Image]. It is not safe for concurrent use.
type Disk struct {
	out  io.Writer
	in   io.Reader
	err  error
	size int64

	allocation, changes statusMap
	maps                map[uint32]*statusMap // those of the two that the server has, by its IDs
}

// statusMap has the flags of consecutive parts of the disk.
type statusMap []status

type status struct {
	end   int64
	flags uint32
}

// Size implements [workload.Image].
func (d *Disk) Size() int64 { return d.size }

// Disconnect tells the server that the connection is about to be closed.
func (d *Disk) Disconnect() { d.sendRequest(commandDisconnect, 0, 0) }

func (d *Disk) sendRequest(command uint16, offset, length int64) {
	d.send(encode(requestMagic, uint16(0), command, uint64(0), offset, uint32(length)))
}

// request sends a command, and lets receive read each chunk of its answer.
func (d *Disk) request(command uint16, offset, length int64, receive func(kind uint16, length uint32)) {
	var h struct {
		Magic       uint32
		Flags, Type uint16
		Cookie      uint64
	}

	d.sendRequest(command, offset, length)
	for d.err == nil && h.Flags&isLastChunk == 0 {
		var size, code uint32
		if d.read(&h); h.Magic != chunkMagic { // only errors come as simple replies
			d.fail(fmt.Errorf("at byte %d: %s", offset, syscall.Errno(h.Type).Error()))
		}

		if d.read(&size); h.Type&chunkError != 0 {
			d.read(&code)
			d.fail(fmt.Errorf("at byte %d: %s", offset, syscall.Errno(code).Error()))
		} else if size > 0 {
			receive(h.Type, size)
		}
	}
}

// ReadAt reads at most 32 MiB.
func (d *Disk) ReadAt(p []byte, offset int64) (n int, _ error) {
	var parts [][2]int64 // the start and the end of each
	d.request(commandRead, offset, int64(len(p)), func(kind uint16, length uint32) {
		var start int64
		d.read(&start)
		if length -= 8; kind == chunkZeros {
			d.read(&length)
		}

		switch start -= offset; {
		case start < 0 || start > int64(len(p))-int64(length) || kind != chunkData && kind != chunkZeros:
			d.fail(errProtocol)
		case kind == chunkZeros:
			clear(p[start:][:length])
		default:
			d.readBytes(p[start:][:length])
		}

		n += int(length)
		parts = append(parts, [2]int64{start, start + int64(length)})
	})

	if n != len(p) || overlap(parts) {
		d.fail(errProtocol)
	}

	return n, d.err
}

// overlap reports whether two parts of an answer share a byte. Their lengths then add up although bytes are missing.
func overlap(parts [][2]int64) bool {
	slices.SortFunc(parts, func(a, b [2]int64) int { return slices.Compare(a[:], b[:]) })
	for i := 1; i < len(parts); i++ {
		if parts[i][0] < parts[i-1][1] {
			return true
		}
	}

	return false
}

// ExtentAt implements [workload.Image].
func (d *Disk) ExtentAt(offset int64) (workload.Extent, error) {
	if !d.advanceTo(offset) {
		if d.loadMaps(offset); !d.advanceTo(offset) {
			d.fail(errProtocol)
		}
	}

	e := workload.Extent{End: d.size}
	if len(d.allocation) > 0 {
		e.End, e.Zero = min(e.End, d.allocation[0].end), d.allocation[0].flags&isZero != 0
	}
	if len(d.changes) > 0 {
		e.End, e.Clean = min(e.End, d.changes[0].end), d.changes[0].flags&isDirty == 0
	}

	return e, d.err
}

// advanceTo drops what lies before an offset, and reports whether all maps reach it. They may end at different places.
func (d *Disk) advanceTo(offset int64) bool {
	for _, m := range [...]*statusMap{&d.allocation, &d.changes} {
		for len(*m) > 0 && (*m)[0].end <= offset {
			*m = (*m)[1:]
		}
	}

	return min(len(d.allocation), 1)+min(len(d.changes), 1) == len(d.maps)
}

func (d *Disk) loadMaps(offset int64) {
	d.allocation, d.changes = nil, nil
	d.request(commandStatus, offset, min(statusWindow, d.size-offset), func(kind uint16, length uint32) {
		p := d.payload(length)
		if kind != chunkStatus || len(p) < 4 || d.maps[order.Uint32(p)] == nil {
			d.fail(errProtocol)
			return
		}

		m, end := d.maps[order.Uint32(p)], offset
		for p = p[4:]; len(p) >= 8; p = p[8:] {
			end += int64(order.Uint32(p))
			*m = append(*m, status{end, order.Uint32(p[4:])})
		}
	})
}
