package health

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"bcm/internal/advice"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/table"
)

// dumpRecipes has the task that replaces the files of a database. Each script finds the path of these in $db, and
// must not dump another server of the machine.
var dumpRecipes = map[fsm.OmissionKind]struct{ flags, script string }{
	fsm.TornSQLite: {
		"--file copy.db",
		`copy=$(mktemp) && trap "rm -f $copy*" EXIT && sqlite3 -bail -readonly -cmd ".timeout 60000" "$db" ` +
			`BEGIN "SELECT 1 FROM sqlite_master LIMIT 0" ".backup $copy" && cat $copy`,
	},
	fsm.TornPostgreSQL: {
		"--command-user postgres --file all.sql",
		`mapfile -t server <"$db/postmaster.pid" && export PGPORT=${server[3]} PGHOST=${server[4]} && ` +
			`test "$(psql -Atc "SHOW data_directory")" -ef "$db" && pg_dumpall | sed "0,/^CREATE ROLE postgres;/{//d}"`,
	},
	fsm.TornMariaDB: {
		"--file all.sql",
		`test "$(mariadb -Ne "SELECT @@datadir")" -ef "$db" && ` +
			`mariadb-dump --single-transaction --skip-extended-insert --routines --events --all-databases`,
	},
}

var (
	unfitForName = regexp.MustCompile(`[^0-9A-Za-z]+`)
	wildcard     = regexp.MustCompile(`[][*?\\]| $`)
)

func isUnread(o fsm.Omission) bool { return o.Kind == "" }

// checkTornData reports that the last backup of a task has torn databases or images, or lacks data outside its paths.
func (a *collector) checkTornData(t *fsm.Task, b *fsm.Backup, task model.Object) {
	_, open := b.Omissions.Split()

	// Format 14 stored omissions without their kinds. If all files were read, they belong here all the same.
	list, ok := a.View.WarningLists.Get(b.ID)
	if !ok || list.Missing > 0 {
		open = slices.DeleteFunc(open, isUnread)
	}
	if b.Status != fsm.Warning || len(open) == 0 {
		return
	}

	// A dump also has the parts of a database that lie elsewhere, so torn data comes first.
	first := open[max(0, slices.IndexFunc(open, func(o fsm.Omission) bool { return o.Kind.IsTorn() }))]
	p := problem{
		severity: warning,
		kind:     alerttype.DataIncomplete,
		impact:   ImpactAtRisk,
		object:   task,
		since:    a.incompleteSince(b),
		related:  relatedObject(a.View.Backups.Name(), b.ID, t.Name),
		harm:     "The last backup of task " + t.Name + " has torn or partial data",
		cause:    "It lacks " + open.String(),
	}

	p.nextStep, p.command = a.adviseOnOmission(t, b, first)
	p.nextStep = acceptAdvice(b) + p.nextStep
	a.add(p)
}

// checkSourceRisk reports a gap in the log of a database, or what else its last backup has found at the source.
func (a *collector) checkSourceRisk(t *fsm.Task, b *fsm.Backup, task model.Object) {
	p := problem{
		severity: warning,
		kind:     alerttype.SourceAtRisk,
		impact:   ImpactAtRisk,
		object:   task,
		related:  relatedObject(a.View.Backups.Name(), b.ID, t.Name),
		harm:     "The source of task " + t.Name + " is not fully protected",
		cause:    capitalise(fsm.ValueOf(b.Cursor).Risk),
		nextStep: "Fix the cause, then run the task again",
		command:  "bcm backup run " + advice.Quote(t.Name) + " --level full",
	}
	if fsm.ValueOf(b.Cursor).HasGoneOff {
		p.nextStep = "Start it, or move its task to the host where it runs. If it is meant to be off, accept that"
		p.command = "bcm backup accept " + b.ID
	}
	if p.cause == "" {
		p.harm, p.cause = "The log of task "+t.Name+" has a gap", capitalise(t.LogGap)
		p.nextStep, p.command = "Later times can be restored. Fix the cause, then accept the gap",
			"bcm backup accept "+b.ID
	}

	if p.cause != "" {
		a.add(p)
	}
}

// adviseOnOmission returns the step and the command that end an omission.
func (a *collector) adviseOnOmission(t *fsm.Task, b *fsm.Backup, o fsm.Omission) (step, command string) {
	runAgain := " && bcm backup run " + advice.Quote(t.Name)
	leaveOut, afterwards := "bcm task remove "+advice.Quote(t.Name), ""
	if flags := flagsToLeaveOut(&t.Source, o); flags != "" {
		leaveOut = "bcm task update " + advice.Quote(t.Name) + flags + runAgain
		afterwards = " (if the task then has no files left, its next backup is suspicious: accept it)"
	}

	switch dump, hasDump := dumpRecipes[o.Kind]; {
	case o.Kind == fsm.SilentChange && o.Entries == 0:
		return "The content of " + o.Path + " has changed without a write, so check its disk. " +
				"The last backup from before stays until the file is restored from it, or changed",
			"bcm backup history " + advice.Quote(o.Path) +
				" --client " + advice.Quote(model.ClientName(a.View, t.Client))
	case o.Kind == "" || o.Entries > 0 || !t.Source.Is(fsm.FileSource):
		return "The log says what to do about each path", "bcm backup log " + b.ID
	case o.Kind == fsm.OutsideSource:
		return "Back up " + o.Path + " with a task of its own",
			a.commandToAddTask(t, b, o, "--path "+advice.Quote(o.Path)) + runAgain
	case hasDump:
		script := "db=" + advice.Quote(o.Path) + "; " + dump.script
		return "Back up a dump in place of " + o.Path + afterwards,
			a.commandToAddTask(t, b, o, dump.flags+" --shell "+advice.Quote(script)) + " && " + leaveOut
	}

	paused := "--path " + advice.Quote(o.Path) + signalWriters("pre", "STOP", o) + signalWriters("post", "CONT", o)
	return "Read " + o.Path + " from a snapshot (docs/tasks/recipes.md), or its virtual machine with --vm. " +
			"Otherwise, its program must be paused for the whole of each backup" + afterwards,
		a.commandToAddTask(t, b, o, paused) + " && " + leaveOut
}

// signalWriters returns the flags of a hook that sends a signal to the processes that write to a torn file.
// fuser exits with 1 if there are none.
func signalWriters(hook, signal string, o fsm.Omission) string {
	script := "fuser -skw -" + signal + " " + advice.Quote(o.Path) + " || test $? = 1"
	return fmt.Sprintf(" --%[1]s sh --%[1]s=-c --%[1]s %s", hook, advice.Quote(script))
}

// commandToAddTask returns a command that adds a task for an omission, with the schedule and the retention of t.
// It fails unless the first backup of that task works.
func (a *collector) commandToAddTask(t *fsm.Task, b *fsm.Backup, o fsm.Omission, source string) string {
	name := a.freeTaskName(t.Name + "-" + path.Base(o.Path))
	words := []string{"bcm task add", name, "--client", advice.Quote(model.ClientName(a.View, t.Client))}
	c, ok := a.View.Clients.Get(t.Client)
	if ok && c.Node == "" {
		words = append(words, "--node", advice.Quote(model.NodeName(a.View, b.Node)))
	}
	if s, ok := a.View.Schedules.Get(t.Schedule); ok {
		words = append(words, "--schedule", advice.Quote(s.Name))
	}
	if t.MaxAge > 0 {
		words = append(words, "--max-age", t.MaxAge.String())
	}

	r, periods := t.Retention, []string{"last", "hourly", "daily", "weekly", "monthly", "yearly"}
	for i, n := range []int{r.Last, r.Hourly, r.Daily, r.Weekly, r.Monthly, r.Yearly} {
		if n > 0 {
			words = append(words, fmt.Sprintf("--keep-%s %d", periods[i], n))
		}
	}

	return strings.Join(append(words, source, "&& bcm backup run --wait", name), " ")
}

// freeTaskName returns an unused name that resembles a text and needs no quotes.
func (a *collector) freeTaskName(text string) string {
	base := unfitForName.ReplaceAllString(text, "-")
	base = cmp.Or(strings.Trim(base[:min(len(base), fsm.MaxName/2)], "-"), "data")

	name := base
	for n := 2; len(slices.Collect(a.View.Tasks.By(table.NameIndex, name))) > 0; n++ {
		name = fmt.Sprint(base, "-", n)
	}

	return name
}

// flagsToLeaveOut returns the flags that take torn data out of a source, or "" if it has nothing else.
func flagsToLeaveOut(s *fsm.Source, o fsm.Omission) string {
	files := []string{o.Path}
	if o.Kind == fsm.TornSQLite {
		files = append(files, o.Path+"-wal", o.Path+"-shm", o.Path+"-journal")
	}

	var flags strings.Builder
	if o.Kind == fsm.TornPostgreSQL { // the folder also has configuration files and keys, which no dump contains
		for _, data := range []string{"/base", "/global", "/pg_*/"} {
			flags.WriteString(" --add-exclude " + advice.Quote(wildcard.ReplaceAllString(o.Path, `\$0`)+data))
		}
		return flags.String()
	}

	if !slices.Contains(s.Origins(), o.Path) {
		for _, file := range files {
			flags.WriteString(" --add-exclude " + advice.Quote(wildcard.ReplaceAllString(file, `\$0`)))
		}
		return flags.String()
	}

	for i, origin := range s.Origins() { // no exclude affects a path of the task itself
		if slices.Contains(files, origin) {
			continue
		}

		flags.WriteString(" --path " + advice.Quote(s.Paths[i]))
		if len(s.As) > 0 {
			flags.WriteString(" --as " + advice.Quote(origin))
		}
	}

	return flags.String()
}
