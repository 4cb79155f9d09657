package fsm

import (
	"encoding/hex"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"bcm/internal/conninfo"
)

var (
	passwordInConnection = regexp.MustCompile(`(?i)password\s*=|^\s*\w+://[^/]*:.*@`)
	connectionString     = regexp.MustCompile(`^postgres(ql)?://|^\s*\w+\s*=`)
	slotName             = regexp.MustCompile(`^[a-z0-9_]{0,63}$`)
)

// isWorkload reports whether the source has any field of a database, a disk or a virtual machine.
func (s *Source) isWorkload() bool { return s.Postgres+s.Slot+s.Disk+s.VM != "" || s.TrackChanges }

func (s *Source) checkWorkload() error {
	kinds := 0
	for _, k := range sourceKinds {
		if k.isSet(s) {
			kinds++
		}
	}

	hasOtherOptions := len(s.Exclude)+len(s.As)+len(s.Name) > 0 || s.Shell || s.OneFileSystem || s.ExcludeSnapshots
	text := s.Postgres + s.Disk + s.VM

	switch {
	case s.Slot != "" && s.Postgres == "":
		return InvalidField("source.slot", "is only for a PostgreSQL server")
	case s.TrackChanges && s.VM == "":
		return InvalidField("source.track_changes", "is only for a virtual machine")
	case kinds > 1:
		return InvalidField("source", "takes only one of paths, command, postgres, disk and vm")
	case hasOtherOptions:
		return InvalidField("source", "a database, a disk or a virtual machine is read whole; "+
			"leave out the excludes and the other options of paths and commands")
	case len(text) > maxPath || strings.ContainsFunc(text, unicode.IsControl):
		return InvalidField("source."+s.Kind().Name, "must be one line of at most %d bytes", maxPath)
	case s.Disk != "" && !path.IsAbs(s.Disk):
		return InvalidField("source.disk", "%q is not an absolute path, such as /dev/vg/guest", s.Disk)
	case s.Postgres != "":
		return s.checkPostgres()
	}

	return nil
}

// passwordOfOtherTools matches what people paste from the settings of JDBC, ODBC and OAuth.
var passwordOfOtherTools = regexp.MustCompile(`(?i)(\bpwd|\bpasswd|\bpass|password|secret|scram_\w+_key)\s*=`)

var percentEscape = regexp.MustCompile(`%[0-9a-fA-F]{2}`)

// CheckNoPassword refuses a new source with a password, in any usual notation.
func (s *Source) CheckNoPassword() error {
	decoded := percentEscape.ReplaceAllStringFunc(s.Postgres, func(escape string) string {
		character, _ := hex.DecodeString(escape[1:]) // the pattern has checked it
		return string(character)
	})

	isNamed := passwordInConnection.MatchString(s.Postgres) || passwordOfOtherTools.MatchString(decoded)
	if isNamed || hasPassword(s.Postgres) {
		return InvalidField("source.postgres", "must not contain a password, because other users see it; "+
			"give it with --secret PGPASSWORD, and write an @ in the options of a URL as %%40")
	}

	if s.Postgres != "" && !connectionString.MatchString(s.Postgres) { // such as a line of .pgpass
		return s.checkPostgres()
	}

	return CheckNoPasswordIn("source", slices.Concat([]string{s.Disk, s.VM}, s.Paths, s.As, s.Exclude)...)
}

// checkPostgres doesn't quote the connection string, because refusals are stored too.
func (s *Source) checkPostgres() error {
	switch {
	case passwordInConnection.MatchString(s.Postgres):
		return InvalidField("source.postgres",
			"must not contain a password, because other users see it; give it with --secret PGPASSWORD")
	case !connectionString.MatchString(s.Postgres):
		return InvalidField("source.postgres", "is not a connection string, such as 'host=db-1 user=bcm'")
	case !slotName.MatchString(s.Slot):
		return InvalidField("source.slot", "takes up to 63 lower-case letters, digits and underscores")
	}

	return nil
}

// CheckConnection refuses a connection string with which each backup would fail. Tasks of older formats may have one,
// so it is only for new sources.
func (s *Source) CheckConnection(t *Tables) error {
	if s.Postgres == "" || t.ReplaysBefore(16) {
		return nil
	}

	settings, err := conninfo.Parse(s.Postgres)
	if err != nil {
		return InvalidField("source.postgres", "can't be read: %v", err)
	}
	if key := settings.Unsupported(); key != "" {
		return InvalidField("source.postgres", "bcm doesn't support %s; see docs/tasks/postgresql.md, "+
			"and PostgreSQL's manual for the spelling", key)
	}

	return nil
}

// IsRemoteDatabase reports whether the source is a database that any node finds by the same names.
func (s *Source) IsRemoteDatabase() bool {
	if s.Postgres == "" {
		return false
	}

	settings, err := conninfo.Parse(s.Postgres)
	return err == nil && settings.IsRemote()
}

// SlotOf returns the name of the replication slot that a task with the source uses.
func (s *Source) SlotOf(task string) string {
	if s.Slot != "" {
		return s.Slot
	}
	return "bcm_" + task
}
