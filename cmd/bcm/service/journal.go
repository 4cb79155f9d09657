package service

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"syscall"

	"github.com/hashicorp/go-hclog"
)

// journal writes to systemd's journal, which takes the priority of each line from its prefix.
type journal struct {
	io.Writer
	priority int // syslog priority
}

func (j journal) Write(text []byte) (int, error) {
	var out bytes.Buffer
	for line := range bytes.Lines(text) {
		fmt.Fprintf(&out, "<%d>%s", j.priority, line)
	}

	if _, err := j.Writer.Write(out.Bytes()); err != nil {
		return 0, err
	}

	return len(text), nil
}

// ErrorWriter returns a writer to w for the error that ends this process. In systemd's journal, it
// has the priority of errors.
func ErrorWriter(w io.Writer) io.Writer {
	if !isJournal(w) {
		return w
	}
	return journal{w, priority(hclog.Error)}
}

func priority(level hclog.Level) int {
	switch level {
	case hclog.Error:
		return 3
	case hclog.Warn:
		return 4
	case hclog.Debug, hclog.Trace:
		return 7
	default:
		return 6
	}
}

// isJournal reports whether systemd has connected w to its journal.
func isJournal(w io.Writer) bool {
	file, ok := w.(*os.File)
	if !ok {
		return false
	}

	info, err := file.Stat()
	if err != nil {
		return false
	}

	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && os.Getenv("JOURNAL_STREAM") == fmt.Sprintf("%d:%d", stat.Dev, stat.Ino)
}
