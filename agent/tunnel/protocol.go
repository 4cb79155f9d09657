package tunnel

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/libp2p/go-yamux/v5"

	"bcm/fsm/table"
)

// Limits for both ends.
const (
	maxStreams        = 1024 // concurrent streams per tunnel
	requestTimeout    = 8 * time.Second
	keepAliveInterval = 10 * time.Second // interval of keepalive messages
	keepAliveTimeout  = 10 * time.Second
	initialWindow     = 512 << 10 // initial flow-control window of a stream, in bytes
	maxWindow         = 4 << 20   // maximum window, for connections with a long round-trip time and a fast reader
	maxMessage        = 4 << 10
	copyBufferSize    = 64 << 10
)

// request is the manager's first message on a stream.
type request struct {
	Server string `cbor:"server"` // id
	Port   uint16 `cbor:"port"`
}

// reply is the node's response. The data of the connection follows.
type reply struct {
	Refused string `cbor:"refused,omitempty"` // why there is no connection
}

var errTooLong = errors.New("the message is longer than allowed")

// writeMessage writes a message with its length as a two-byte prefix.
func writeMessage(w io.Writer, message any) error {
	data, err := table.Encode(message)
	if err != nil {
		return err
	}
	if len(data) > maxMessage {
		return errTooLong
	}

	_, err = w.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(data))), data...))
	return err
}

// readMessage reads one message and nothing beyond it.
func readMessage(r io.Reader, message any) error {
	var size [2]byte
	if _, err := io.ReadFull(r, size[:]); err != nil {
		return err
	}

	n := binary.BigEndian.Uint16(size[:])
	if n > maxMessage {
		return errTooLong
	}

	data := make([]byte, n)
	if _, err := io.ReadFull(r, data); err != nil {
		return err
	}
	if err := table.Decode(data, message); err != nil {
		return fmt.Errorf("the message cannot be read: %w", err)
	}

	return nil
}

// yamuxConfig returns the yamux configuration of both ends.
func yamuxConfig(log hclog.Logger) *yamux.Config {
	c := yamux.DefaultConfig()
	c.AcceptBacklog = maxStreams
	c.MaxIncomingStreams = maxStreams // a stream that waits for a slow server must not block others
	c.KeepAliveInterval = keepAliveInterval
	c.MeasureRTTInterval = keepAliveInterval
	c.ConnectionWriteTimeout = keepAliveTimeout
	c.InitialStreamWindowSize = initialWindow
	c.MaxStreamWindowSize = maxWindow
	c.MaxMessageSize, c.ReadBufSize = 2*copyBufferSize, copyBufferSize

	c.LogOutput = log.StandardWriter(&hclog.StandardLoggerOptions{
		ForceLevel:               hclog.Debug,
		InferLevelsWithTimestamp: true,
	})

	return c
}

// closeSession closes a tunnel and all its streams. An error doesn't matter at this point.
func closeSession(s *yamux.Session) { _ = s.Close() }
