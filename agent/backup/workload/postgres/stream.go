package postgres

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
)

// maxPause limits how long a transfer waits for its storage. Meanwhile, DROP DATABASE waits for the transfer.
const maxPause = 5 * time.Minute

// transfer is a replication command that sends data, on a connection of its own.
type transfer struct {
	conn      *pgconn.PgConn
	rows      [][]string // of all results so far
	warnings  []string
	stopWatch func() bool
	pause     *time.Timer
}

func (s *server) startTransfer(ctx context.Context, command string) (*transfer, error) {
	conn, err := s.replicate(ctx)
	if err != nil {
		return nil, err
	}

	drop := func() { conn.Conn().Close() }
	t := &transfer{conn: conn, stopWatch: context.AfterFunc(ctx, drop), pause: time.AfterFunc(maxPause, drop)}
	t.send(&pgproto3.Query{String: command})

	return t, nil
}

func (t *transfer) send(m pgproto3.FrontendMessage) {
	t.conn.Frontend().Send(m)
	_ = t.conn.Frontend().Flush() // the next read fails too, and may have the server's reason
}

// next returns the type and the content of a message, which is valid until the next call. The error is [io.EOF] only
// if the command has succeeded.
func (t *transfer) next() (kind byte, content []byte, _ error) {
	if !t.pause.Stop() {
		return 0, nil, errors.New("the server has waited too long for the storage; check that, and the task's --limit")
	}
	defer t.pause.Reset(maxPause)

	for {
		message, err := t.conn.ReceiveMessage(context.Background()) // a context for each message costs too much
		if err != nil {
			return 0, nil, fmt.Errorf("the connection has ended: %s", err.Error())
		}

		switch m := message.(type) {
		case *pgproto3.CopyData:
			if len(m.Data) > 0 {
				return m.Data[0], m.Data[1:], nil
			}
		case *pgproto3.DataRow:
			row := make([]string, len(m.Values))
			for i, value := range m.Values {
				row[i] = string(value)
			}
			t.rows = append(t.rows, row)
		case *pgproto3.NoticeResponse:
			if m.SeverityUnlocalized == "WARNING" {
				t.warnings = append(t.warnings, m.Message)
			}
		case *pgproto3.ErrorResponse:
			return 0, nil, pgconn.ErrorResponseToPgError(m)
		case *pgproto3.ReadyForQuery:
			return 0, nil, io.EOF
		}
	}
}

func (t *transfer) close() {
	t.stopWatch()
	t.pause.Stop()
	disconnect(t.conn)
}

// logStream reads the log. It uses no slot, so a connection that outlives its agent blocks nothing.
type logStream struct {
	ctx      context.Context //nolint:containedctx // Read has no context parameter
	server   *server
	timeline int64
	at       position

	transfer   *transfer // nil until it is needed
	began      position  // of the transfer
	rest       []byte    // of the last message
	lastStatus time.Time
}

func (s *logStream) follow(timeline int64) {
	if s.timeline != timeline {
		s.close()
		s.timeline = timeline
	}
}

// Read never returns [io.EOF]. It connects again if the server has dropped it while the storage was slow.
func (s *logStream) Read(p []byte) (int, error) {
	for len(s.rest) == 0 {
		if err := s.receive(); err != nil {
			if s.close(); s.began == s.at {
				return 0, fmt.Errorf("read the log at %s: %w", s.at, err)
			}
		}
	}

	n := copy(p, s.rest)
	s.rest, s.at = s.rest[n:], s.at+position(n)

	return n, nil
}

func (s *logStream) receive() (err error) {
	const headerSize, statusSize = 24, 33

	if s.transfer == nil {
		s.began = s.at
		command := fmt.Sprintf("START_REPLICATION PHYSICAL %s TIMELINE %d", s.at, s.timeline)
		if s.transfer, err = s.server.startTransfer(s.ctx, command); err != nil {
			return err
		}
	}

	kind, content, err := s.transfer.next()
	if err == nil && time.Since(s.lastStatus) > time.Second {
		// Without positions, it never counts as a standby. A shutdown ends the SQL connection,
		// and then waits for this one.
		s.transfer.send(&pgproto3.CopyData{Data: append([]byte{'r'}, make([]byte, statusSize)...)})
		s.lastStatus, err = time.Now(), s.server.ask(s.ctx, ";")
	}

	switch {
	case err != nil || kind != 'w':
		return cmp.Or(context.Cause(s.ctx), err)
	case len(content) < headerSize || position(binary.BigEndian.Uint64(content)) != s.at:
		return errors.New("the server has sent another part")
	}

	s.rest = content[headerSize:]
	return nil
}

func (s *logStream) close() {
	if s.transfer != nil {
		s.transfer.close()
	}
	s.transfer, s.rest = nil, nil
}
