package disk

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
)

// blobKey identifies a blob.
type blobKey struct{ ns, name string }

// ledger is an append-only file with the names of all blobs that should exist; it is the only
// way to notice that a file has vanished. It isn't synced: after a power loss a scrub may miss
// the loss of the latest blobs, which has no other effect.
type ledger struct {
	mu       sync.Mutex
	file     *os.File
	writeErr error // first write error
}

// ledgerPrefix begins the first line of a ledger and is followed by the version. Without that
// line the version is 1, as written by the first release.
const (
	ledgerPrefix  = "#bcm-ledger "
	ledgerVersion = 1
)

// readLedger returns the names in a ledger, none if there is no file. It ignores an incomplete
// last line, which a power loss can leave.
func readLedger(path string) (names map[blobKey]bool, err error) {
	names = make(map[blobKey]bool)
	f, err := os.Open(path)
	if errors.Is(err, os.ErrNotExist) {
		return names, nil
	}
	if err != nil {
		return nil, fmt.Errorf("storage: %w", err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()

	for lines := bufio.NewReaderSize(f, 64<<10); ; {
		text, err := lines.ReadString('\n')
		if errors.Is(err, io.EOF) {
			return names, nil
		}
		if err != nil {
			return nil, fmt.Errorf("storage: %w", err)
		}

		text = strings.TrimSuffix(text, "\n")
		if version, ok := strings.CutPrefix(text, ledgerPrefix); ok {
			if err := checkVersion(path, version, ledgerVersion); err != nil {
				return nil, err
			}
			continue
		}

		sign, ns, name := parseLine(text)
		switch sign {
		case '+':
			names[blobKey{ns, name}] = true
		case '-':
			delete(names, blobKey{ns, name})
		}
	}
}

// parseLine splits a line of a ledger. The sign is 0 if the line is damaged.
func parseLine(text string) (sign byte, ns, name string) {
	if text == "" {
		return 0, "", ""
	}

	ns, name, _ = strings.Cut(text[1:], "/")
	if backend.CheckNames(ns, name) != nil {
		return 0, "", ""
	}

	return text[0], ns, name
}

// newLedger replaces the ledger with one that has these names.
func newLedger(path string, names map[blobKey]bool) (*ledger, error) {
	next := path + ".new"
	f, err := os.OpenFile(next, os.O_CREATE|os.O_TRUNC|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return nil, fmt.Errorf("storage: %w", err)
	}

	out := bufio.NewWriter(f)
	_, err = fmt.Fprintf(out, "%s%d\n", ledgerPrefix, ledgerVersion)
	for k := range names {
		if err != nil {
			break
		}
		_, err = fmt.Fprintf(out, "+%s/%s\n", k.ns, k.name)
	}

	err = errors.Join(err, out.Flush(), f.Sync())
	if err == nil {
		err = errors.Join(os.Rename(next, path), syncDir(filepath.Dir(path)))
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("storage: %w", err), f.Close())
	}

	return &ledger{file: f}, nil
}

// record records that a blob was added ('+') or deleted ('-'). Session markers aren't recorded.
func (l *ledger) record(sign byte, ns, name string) {
	if blob.IsSessionMarker(name) {
		return
	}

	l.mu.Lock()
	defer l.mu.Unlock()

	_, err := l.file.WriteString(string(sign) + ns + "/" + name + "\n")
	if err != nil && l.writeErr == nil {
		l.writeErr = err
	}
}

// close closes the file and returns the first error.
func (l *ledger) close() error { return errors.Join(l.writeErr, l.file.Close()) }
