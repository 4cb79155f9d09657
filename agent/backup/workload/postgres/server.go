package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"golang.org/x/text/unicode/norm"

	"bcm/fsm/table"
)

const oldestVersion = 15

// server is a connection to one server. It lasts for the whole backup, and so shows that this is still the same one.
type server struct {
	config    *pgconn.Config
	sql       *pgconn.PgConn
	address   string
	startedAt string // tells servers apart, also those with the same files

	// From [server.identify]:
	systemID string
	timeline int64
	history  string // a line for each earlier timeline
	segments segmentSize
}

func (s *server) String() string { return fmt.Sprintf("%s, timeline %d", s.address, s.timeline) }

// connect returns a server also with an error, for [server.explain].
func connect(ctx context.Context, config *pgconn.Config) (s *server, err error) {
	s = &server{config: config, address: addressOf(config.Host, config.Port)}
	s.sql, err = pgconn.ConnectConfig(ctx, config)

	normal := norm.NFKC.String(config.Password)
	if err != nil && normal != config.Password {
		config.Password = normal // for SCRAM, the server turns signs such as "²" into this form, and pgconn doesn't
		s.sql, err = pgconn.ConnectConfig(ctx, config)
	}
	if err != nil {
		return s, err
	}

	if err = scan(ctx, s.sql, "SELECT extract(epoch FROM pg_postmaster_start_time())", &s.startedAt); err != nil {
		disconnect(s.sql)
	}

	return s, err
}

func checkVersion(_ context.Context, conn *pgconn.PgConn) error {
	var version int
	_, _ = fmt.Sscanf(conn.ParameterStatus("server_version"), "%d", &version) // an unknown one counts as old
	if version < oldestVersion {
		return errors.New(tooOld)
	}

	return nil
}

func (s *server) isStandby() bool { return s.sql.ParameterStatus("in_hot_standby") != "off" }

func disconnect(conn *pgconn.PgConn) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()

	_ = conn.Close(ctx) // nothing depends on the goodbye
}

func (s *server) identify(ctx context.Context) error {
	conn, err := s.replicate(ctx)
	if err != nil {
		return err
	}
	defer disconnect(conn)

	var timeline, size string
	err = cmp.Or(scan(ctx, conn, "IDENTIFY_SYSTEM", &s.systemID, &timeline),
		s.ask(ctx, "SELECT pg_size_bytes(current_setting('wal_segment_size'))", &size))

	s.timeline, s.segments = parseNumber(timeline), segmentSize(parseNumber(size))
	if err != nil || s.timeline == 1 {
		return err
	}

	return scan(ctx, conn, fmt.Sprint("TIMELINE_HISTORY ", s.timeline), new(string), &s.history)
}

// replicate opens a connection for replication.
func (s *server) replicate(ctx context.Context) (*pgconn.PgConn, error) {
	config := s.config.Copy()
	config.RuntimeParams["replication"] = "true"

	conn, err := pgconn.ConnectConfig(ctx, config)
	if err != nil {
		return nil, s.explain(err)
	}

	var found string
	err = s.ask(ctx, fmt.Sprint("SELECT count(*) FROM pg_stat_replication WHERE pid = ", conn.PID()), &found)
	if err == nil && found != "1" {
		err = errors.New("two connections have reached different servers; connect without a pool or a load balancer")
	}
	if err != nil {
		disconnect(conn)
		return nil, err
	}

	return conn, nil
}

// timelineOf returns the timeline whose file has all of a segment. A new timeline copies the start of its first one.
func (s *server) timelineOf(segment position) int64 {
	for line := range strings.Lines(s.history) {
		fields := strings.Fields(line) // a timeline, and where it ends
		if len(fields) > 1 && s.segments.start(parsePosition(fields[1])) > segment {
			return parseNumber(fields[0])
		}
	}

	return s.timeline
}

// forkFrom returns where the server's history has left a timeline, 0 if it has never had that one.
func (s *server) forkFrom(timeline int64) position {
	for line := range strings.Lines(s.history) {
		fields := strings.Fields(line)
		if len(fields) > 1 && parseNumber(fields[0]) == timeline {
			return parsePosition(fields[1])
		}
	}

	return 0
}

// clock is the server's time as a [table.Time].
const clock = "(extract(epoch FROM clock_timestamp()) * 1e9)::bigint"

func (s *server) now(ctx context.Context) (table.Time, error) {
	var now string
	err := s.ask(ctx, "SELECT "+clock, &now)

	return table.Time(parseNumber(now)), err
}

func (s *server) commitMarker(ctx context.Context) (tail, error) {
	var marker, at, end string
	err := cmp.Or(s.ask(ctx, "SELECT "+clock+", pg_logical_emit_message(true, 'bcm', 'backup')", &at, &marker),
		s.ask(ctx, "SELECT pg_current_wal_flush_lsn()", &end))

	return tail{
		Timeline: s.timeline,
		Marker:   parsePosition(marker),
		At:       table.Time(parseNumber(at)).Add(-time.Microsecond),
		End:      parsePosition(end),
	}, err
}

func (s *server) ask(ctx context.Context, query string, columns ...*string) error {
	return s.explain(scan(ctx, s.sql, query, columns...))
}

// scan reads the first columns of the first row of a result. Without a row, they stay as they are.
func scan(ctx context.Context, conn *pgconn.PgConn, query string, columns ...*string) error {
	results, err := conn.Exec(ctx, query).ReadAll()
	if err != nil || len(results) == 0 || len(results[0].Rows) == 0 {
		return err
	}

	row := results[0].Rows[0]
	for i := range min(len(row), len(columns)) {
		*columns[i] = string(row[i])
	}

	return nil
}
