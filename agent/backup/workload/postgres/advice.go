package postgres

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

const tooOld = "--postgres needs PostgreSQL 15 or later; back up a dump of an older server (docs/tasks/recipes.md)"

// cures has what to do about the server's errors. The first that fits counts. Messages may be translated, so it
// looks only for names in them.
var cures = []struct{ code, word, cure string }{
	{"28P01", "", `give the task the password with --secret PGPASSWORD; to create the role: ` + createRole},
	{"28000", "[local]", `add the line "local replication,$database $user scram-sha-256" to pg_hba.conf, ` +
		`then run: SELECT pg_reload_conf()`},
	{"28000", "pg_hba.conf", `add the lines "host replication $user $from scram-sha-256" and ` +
		`"host $database $user $from scram-sha-256" to pg_hba.conf, then run: SELECT pg_reload_conf()`},
	{"28000", "Peer", `the server sees the agent's own user; connect with host=localhost and --secret PGPASSWORD`},
	{"28000", "", `name a role with user=, and run ALTER ROLE "$user" LOGIN, or create it: ` + createRole},
	{"42501", "pg_logical_emit_message",
		`run: GRANT EXECUTE ON FUNCTION pg_logical_emit_message($arguments) TO "$user"`},
	{"42501", "CONNECT", `run: GRANT CONNECT ON DATABASE "$database" TO "$user"`},
	{"42501", "", `run: ALTER ROLE "$user" REPLICATION`},
	{"53300", "max_wal_senders", `run ALTER SYSTEM SET max_wal_senders = 20, with a wal_level of replica or ` +
		`logical, and restart the server`},
	{"53300", "", `raise max_connections, or run: ALTER ROLE "$user" CONNECTION LIMIT -1`},
	{"", "max_replication_slots", `run ALTER SYSTEM SET max_replication_slots = 20, and restart the server`},
	{"3D000", "", `name any database of the server with dbname=`},
	{"42704", "idle_session_timeout", tooOld},
}

const createRole = `CREATE ROLE "$user" LOGIN REPLICATION PASSWORD '…'`

// explain puts an error on one line, and adds its cure.
func (s *server) explain(err error) error {
	refusal, ok := errors.AsType[*pgconn.PgError](err)
	if !ok {
		return oneLine(err)
	}

	from, arguments := "samenet", "boolean, text, text"
	quoted := strings.Split(refusal.Message, `"`)
	if len(quoted) > 1 && strings.Count(quoted[1], ".") == 3 {
		from = quoted[1] + "/32"
	}
	if s.sql != nil && s.sql.ParameterStatus("server_version") >= "17" {
		arguments += ", boolean"
	}

	names := strings.NewReplacer("$user", s.config.User, "$database", s.config.Database,
		"$from", from, "$arguments", arguments)
	for _, c := range cures {
		hasWord := strings.Contains(refusal.Message+refusal.Detail+refusal.Hint, c.word)
		if hasWord && strings.HasPrefix(refusal.Code, c.code) {
			return fmt.Errorf("%s; %s", refusal.Message, names.Replace(c.cure))
		}
	}

	return oneLine(err)
}

// oneLine joins the lines that an error has for each attempt to connect.
func oneLine(err error) error {
	if err == nil {
		return nil
	}

	lines := slices.Compact(strings.Split(err.Error(), "\n\t"))
	return errors.New(strings.Replace(strings.Join(lines, "; "), ":; ", ": ", 1))
}
