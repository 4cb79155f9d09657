package result

import (
	"fmt"

	"bcm/fsm/run"
)

// A backup is suspicious if it has shrunk by more than these ratios since the last one.
const (
	maxFileRatio     = 2   // number of files
	maxByteRatio     = 4   // size of the files
	maxDumpRatio     = 20  // size of the output of a command
	minFilesCompared = 10  // files; smaller sources are not compared
	minDumpBytes     = 64  // bytes; gzip writes less for an empty input
	minBytesCompared = 1e6 // smaller sources are not compared
)

// DumpAnomaly says what is suspicious about the output of a command, "" if nothing. last is nil for
// the first backup.
func DumpAnomaly(current, last *Stats) string {
	switch {
	case current.Bytes == 0:
		return "the command wrote nothing"
	case last != nil && current.Bytes*maxDumpRatio < last.Bytes:
		return fmt.Sprintf("the command wrote %d bytes, and %d the last time", current.Bytes, last.Bytes)
	case last == nil && current.Bytes < minDumpBytes:
		return fmt.Sprintf("the command wrote only %d bytes", current.Bytes)
	}

	return ""
}

// FilesAnomaly says what is suspicious about a backup of files, "" if nothing. last is nil for the
// first backup.
func FilesAnomaly(current, last *Stats) string {
	switch {
	case current.Files == 0 && (last == nil || last.Files > 0):
		return "there was no file to back up"
	case last == nil:
		return ""
	case last.Files >= minFilesCompared && current.Files*maxFileRatio < last.Files:
		return fmt.Sprintf("only %d files were there, and %d the last time", current.Files, last.Files)
	case last.Bytes >= minBytesCompared && current.Bytes*maxByteRatio < last.Bytes:
		return fmt.Sprintf("only %d bytes were there, and %d the last time", current.Bytes, last.Bytes)
	}

	return ""
}

// AddRemark adds a text of the managers to an outcome: as a warning, or as a line of its log.
func (o *Outcome) AddRemark(text string, warning bool) {
	if !warning {
		o.Log = append([]string{text}, o.Log...)
		return
	}

	o.Warnings = append([]string{text}, o.Warnings...)
	if o.Status == run.Succeeded {
		o.Status = run.Warning
	}
}
