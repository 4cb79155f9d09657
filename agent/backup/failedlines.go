package backup

import (
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// The exit code of a script is that of its last command. To notice the others, bash gets a trap for ERR,
// which runs wherever set -e would stop the script. It writes to a file in memory, because scripts redirect
// their standard error, and a full disk is a common reason for the failure.

const (
	recordFD       = 97 // scripts use low numbers
	maxRecordBytes = 4 << 20

	// setTrap first records the number of the first line, which is 0 in older versions of bash. The trap
	// keeps $_, stays out of the output of set -x, and skips the lines of other files.
	setTrap = `unset BCM_WATCH; printf '%d\0' $LINENO >&97; trap '{ ` +
		`BCM_FAILED=("$LINENO $? ${#PIPESTATUS[@]}:$BASH_COMMAND" "$_"); ` +
		`[[ -f ${BASH_SOURCE-} && $BASH_SOURCE != "$0" ]] || printf "%.100s\0" "$BCM_FAILED" >&97 || :; ` +
		`: "${BCM_FAILED[1]}"; } 2>/dev/null' ERR`
)

var (
	scriptFlag = regexp.MustCompile(`^-[a-z]*c[a-z]*$`)
	// badExpansion matches the errors after which bash skips a command, or a whole loop, and runs no trap.
	badExpansion = regexp.MustCompile(`(bash|environment): .*(error token is|bad substitution|no match:|` +
		`invalid indirect expansion|invalid variable name|substring expression < 0)`)
	programName = regexp.MustCompile(`^[\w./+-]+$`)
)

// lineWatch finds the lines of a bash script in which a command has failed.
type lineWatch struct {
	script  *script
	records *os.File
	stderr  *Tail // may be nil
}

// scriptArgument returns the index of the script in a command such as bash -c SCRIPT, or 0.
func (c *Command) scriptArgument() int {
	if c.Name != "bash" {
		return 0
	}

	hasFlag := false
	for i := 1; i < len(c.Args); i++ {
		switch arg := c.Args[i]; {
		case strings.HasPrefix(arg, "-"), strings.HasPrefix(arg, "+"):
			hasFlag = hasFlag || scriptFlag.MatchString(arg)
			if strings.HasSuffix(strings.ToLower(arg), "o") { // as in -o pipefail
				i++
			}
		case hasFlag:
			return i
		default:
			return 0
		}
	}

	return 0
}

// watchLines sets the trap if the command is a bash script with several commands. A single one must stay
// as it is: bash then replaces itself with the program, which thereby dies with the agent.
func (c *Command) watchLines(stderr *Tail) (*lineWatch, error) {
	at := c.scriptArgument()
	text := c.Args[at]
	if at == 0 || !strings.ContainsAny(strings.TrimSpace(text), "\n;(`") {
		return nil, nil
	}

	records, err := newRecordFile()
	if err != nil {
		return nil, fmt.Errorf("can't watch the lines of the script: %w", err)
	}

	// With -E, functions and subshells inherit the trap. They must not inherit one of the script.
	setUp, script := setTrap, parseScript(text)
	if !script.trapsErrors && !script.isPartlyUnknown {
		setUp += "; set -E"
	}

	c.Args[at] = `eval "$BCM_WATCH"; ` + text // in the same line, so that the numbers stay
	c.ExtraFiles = append(make([]*os.File, recordFD-3), records)
	c.Env = append(c.Env, "BCM_WATCH="+setUp, "LVM_SUPPRESS_FD_WARNINGS=1") // LVM complains of inherited files

	return &lineWatch{script, records, stderr}, nil
}

// newRecordFile returns a file in memory that can't grow.
func newRecordFile() (*os.File, error) {
	fd, err := unix.MemfdCreate("failed lines", unix.MFD_CLOEXEC|unix.MFD_ALLOW_SEALING)
	if err != nil {
		return nil, err
	}

	f := os.NewFile(uintptr(fd), "failed lines")
	if err = f.Truncate(maxRecordBytes); err == nil {
		_, err = unix.FcntlInt(f.Fd(), unix.F_ADD_SEALS, unix.F_SEAL_GROW)
	}
	if err != nil {
		f.Close()
		return nil, err
	}

	return f, nil
}

// finish returns a warning for each line that has failed. It may be called for nil.
func (w *lineWatch) finish() (failed []Warning) {
	if w == nil {
		return nil
	}
	defer w.records.Close()

	size, _ := w.records.Seek(0, io.SeekCurrent) // a file in memory has no read errors
	data, _ := io.ReadAll(io.NewSectionReader(w.records, 0, size))
	records, lines := strings.Split(string(data), "\x00"), strings.Split(w.script.text, "\n")

	repeats, times := map[string]int{}, map[string]int{}
	for _, record := range records[1:] {
		f, ok := parseFailure(record)
		if records[0] == "0" {
			f.line++
		}

		f.line = min(max(f.line, 1), len(lines)) // eval counts on
		if !ok || f.isHarmless(w.script, lines[f.line-1]) {
			continue
		}

		warning := f.warning(lines[f.line-1])
		if !slices.ContainsFunc(failed, func(other Warning) bool { return other.Path == warning.Path }) {
			failed = append(failed, warning)
		}

		repeats[record]++
		times[warning.Path] = max(times[warning.Path], repeats[record])
	}

	// Accepting one failure in a loop must not accept more.
	for i, w := range failed {
		if n := times[w.Path]; n > 1 {
			failed[i].Path += fmt.Sprintf(" (%d times)", n)
		}
	}

	if w.stderr != nil && badExpansion.MatchString(w.stderr.String()) {
		failed = append(failed, Warning{
			Path:   "an expansion in the script",
			Reason: "it failed, so bash has skipped its command: see the backup's log",
		})
	}

	return failed
}

// failure is a record of the trap.
type failure struct {
	line, status int
	parts        int    // of the pipe
	command      string // its beginning, as in the script
}

func parseFailure(record string) (f failure, ok bool) {
	numbers, command, _ := strings.Cut(record, ":")
	_, err := fmt.Sscan(numbers, &f.line, &f.status, &f.parts)
	f.command = command

	return f, err == nil
}

func (f failure) firstWord() string {
	word, _, _ := strings.Cut(f.command, " ")
	return word
}

// isHarmless reports whether the script expects the failure, or was only cleaning up.
func (f failure) isHarmless(s *script, line string) bool {
	if f.status == 1 && f.parts == 1 && isQuestion(f.command) {
		return true
	}

	if f.status == 128+int(unix.SIGPIPE) && f.parts > 1 { // a program such as head has read all that it wants
		return true
	}

	// In a trap for EXIT, bash reports the first line and the last command.
	if f.line == 1 && !strings.Contains(line, f.firstWord()) && s.hasTrap {
		return true
	}

	return s.checksStatusAfter(f.line, f.command, f.firstWord())
}

// warning names only the program, because arguments can be passwords. An acceptance covers the same path.
func (f failure) warning(line string) Warning {
	what := f.firstWord()
	switch {
	case f.parts > 1:
		what = "a part of a pipe"
	case !programName.MatchString(what) || !strings.Contains(line, what):
		what = "a command"
	case f.status == exitNotFound: // it is no program, and may be the second half of a password
		what = "an unknown command"
	}

	return Warning{
		Path:   fmt.Sprintf("line %d of the script (%s, exit status %d)", f.line, what, f.status),
		Reason: "it failed, and the script went on: see the backup's log, or add || true if that is harmless",
	}
}
