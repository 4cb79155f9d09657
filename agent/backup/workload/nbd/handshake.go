package nbd

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
)

const (
	optionMagic = "IHAVEOPT"

	optionGo         = 7
	optionStructured = 8
	optionContexts   = 10

	replyDone    = 1
	replyInfo    = 3
	replyContext = 4
	replyError   = 1 << 31

	maxPayload = 32 << 20
)

var (
	order       = binary.BigEndian
	errProtocol = errors.New("the answer doesn't follow the NBD protocol")
)

// Open selects an export. Nothing is clean if the server has no bitmap of that name. The caller closes conn.
func Open(conn net.Conn, export, bitmap string) (*Disk, error) {
	const clientFlags uint32 = 3 // the newer handshake, without padding

	d := &Disk{out: conn, in: bufio.NewReader(conn), maps: map[uint32]*statusMap{}}
	var greeting [18]byte
	d.read(&greeting)
	if d.err == nil && string(greeting[:16]) != "NBDMAGIC"+optionMagic {
		return nil, errProtocol
	}

	d.send(encode(clientFlags))
	d.option(optionStructured, nil, 0)

	const allocation = "base:allocation"
	changes := "qemu:dirty-bitmap:" + bitmap
	wanted := map[string]*statusMap{allocation: &d.allocation, changes: &d.changes}
	for _, reply := range d.option(optionContexts, encode(export, uint32(2), allocation, changes), replyContext) {
		if len(reply) > 4 && wanted[string(reply[4:])] != nil {
			d.maps[order.Uint32(reply)] = wanted[string(reply[4:])]
		}
	}

	for _, reply := range d.option(optionGo, encode(export, uint16(0)), replyInfo) {
		if len(reply) >= 10 && order.Uint16(reply) == 0 {
			d.size = int64(order.Uint64(reply[2:]))
			return d, d.err
		}
	}

	d.fail(errProtocol)
	return nil, d.err
}

// option sends an option, and returns the replies of one type.
func (d *Disk) option(number uint32, data []byte, wanted uint32) (replies [][]byte) {
	d.send(encode([]byte(optionMagic), number, string(data)))
	for d.err == nil {
		var h struct {
			Magic                uint64
			Option, Type, Length uint32
		}

		d.read(&h)
		switch payload := d.payload(h.Length); {
		case h.Type == replyDone:
			return replies
		case h.Type&replyError != 0:
			d.fail(fmt.Errorf("refused: %s", payload))
		case h.Type == wanted:
			replies = append(replies, payload)
		}
	}

	return nil
}

// encode joins numbers, bytes and strings. A string begins with its length.
func encode(values ...any) (message []byte) {
	for _, v := range values {
		if text, ok := v.(string); ok {
			v = append(order.AppendUint32(nil, uint32(len(text))), text...)
		}
		message, _ = binary.Append(message, order, v) // all have a fixed size
	}

	return message
}

// fail keeps the first error. After it, nothing is sent or read.
func (d *Disk) fail(err error) {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = errors.New("the connection has ended, as it does when the machine is stopped")
	}
	if d.err == nil {
		d.err = err
	}
}

func (d *Disk) send(message []byte) {
	if d.err == nil {
		_, err := d.out.Write(message)
		d.fail(err)
	}
}

func (d *Disk) read(value any) {
	if d.err == nil {
		d.fail(binary.Read(d.in, order, value))
	}
}

func (d *Disk) readBytes(p []byte) {
	if d.err == nil {
		_, err := io.ReadFull(d.in, p)
		d.fail(err)
	}
}

func (d *Disk) payload(length uint32) []byte {
	if length > maxPayload {
		d.fail(errProtocol)
		return nil
	}

	p := make([]byte, length)
	d.readBytes(p)

	return p
}
