package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"golang.org/x/text/unicode/norm"

	"bcm/fsm/table"
	"bcm/internal/dial"
)

const oldestVersion = 15

// sessionSettings replace those of the server and the role.
var sessionSettings = map[string]string{
	"application_name":     "bcm",
	"search_path":          "pg_catalog",
	"synchronous_commit":   "local", // the marker must not wait for a standby
	"statement_timeout":    "0",
	"idle_session_timeout": "0",
	"tcp_user_timeout":     fmt.Sprint(maxPause.Milliseconds()),
	"wal_sender_timeout":   "10s", // a shutdown waits that long for a backup that hangs
}

// server is a primary. Its SQL connection lasts for the whole backup, and so shows that it is still the same one.
type server struct {
	config *pgconn.Config
	sql    *pgconn.PgConn

	systemID string
	timeline int64
	history  string // a line for each earlier timeline
	segments segmentSize
}

var errStandby = errors.New("it is a standby; name the primary, or all servers, as in host=db-1,db-2")

func connect(ctx context.Context, connection, password string) (*server, error) {
	config, err := pgconn.ParseConfig(connection)
	if err != nil {
		return nil, err
	}

	config.Password, config.Database = cmp.Or(password, config.Password), cmp.Or(config.Database, "postgres")
	config.ConnectTimeout = cmp.Or(config.ConnectTimeout, 30*time.Second)
	config.LookupFunc = func(_ context.Context, host string) ([]string, error) { return []string{host}, nil }
	config.DialFunc, config.ValidateConnect = dial.Context, checkServer
	maps.Copy(config.RuntimeParams, sessionSettings)

	s := &server{config: config}
	s.sql, err = pgconn.ConnectConfig(ctx, config)
	normal := norm.NFKC.String(config.Password)
	if err != nil && normal != config.Password {
		config.Password = normal // for SCRAM, the server turns signs such as "²" into this form, and pgconn doesn't
		s.sql, err = pgconn.ConnectConfig(ctx, config)
	}
	if err != nil {
		return nil, s.explain(err)
	}
	if err := s.identify(ctx); err != nil {
		disconnect(s.sql)
		return nil, err
	}

	return s, nil
}

func checkServer(_ context.Context, conn *pgconn.PgConn) error {
	var version int
	_, _ = fmt.Sscanf(conn.ParameterStatus("server_version"), "%d", &version) // an unknown one counts as old

	switch {
	case version < oldestVersion:
		return errors.New(tooOld)
	case conn.ParameterStatus("in_hot_standby") != "off":
		return errStandby
	}

	return nil
}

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
