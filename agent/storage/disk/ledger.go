package disk

import (
	"bufio"
	"encoding/hex"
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
// the loss of the latest blobs, which has no other effect. It also has the checksum of each
// repository's key ('=') and the blobs that are unreadable ('!'), in lines that earlier versions ignore.
type ledger struct {
	mu       sync.Mutex
	file     *os.File
	writeErr error // first write error
	torn     bool  // the last line may be incomplete
}

// ledgerPrefix begins the first line of a ledger and is followed by the version. Without that
// line the version is 1, as written by the first release.
const (
	ledgerPrefix  = "#bcm-ledger "
	ledgerVersion = 1
)

// ledgerContent is what a ledger says.
type ledgerContent struct {
	names  map[blobKey]bool // the value is false for an unreadable blob
	keys   map[string][32]byte
	intact bool // the file exists and has no damaged line
}

// readLedger reads the ledger, if there is one. It skips damaged lines and bad sectors, and ignores an
// incomplete last line, which a power loss can leave.
func (s *Store) readLedger() (c ledgerContent, err error) {
	c = ledgerContent{names: map[blobKey]bool{}, keys: map[string][32]byte{}}
	f, err := openRegular(s.ledgerPath())
	if isDamage(err) {
		return c, s.setAside(s.ledgerPath(), err)
	}
	if err != nil {
		return c, ignoreMissing(err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()

	info, err := f.Stat()
	if err != nil {
		return c, err
	}

	c.intact = true
	for lines := bufio.NewReaderSize(io.NewSectionReader(salvager{f}, 0, info.Size()), 64<<10); ; {
		text, err := lines.ReadString('\n')
		if errors.Is(err, io.EOF) {
			c.intact = c.intact && text == ""
			return c, nil
		}
		if err != nil {
			return c, err
		}

		if version, ok := strings.CutPrefix(text, ledgerPrefix); !ok {
			c.apply(strings.TrimSuffix(text, "\n"))
		} else if err := checkVersion(f.Name(), version, ledgerVersion); errors.Is(err, errNewerVersion) {
			return c, err
		}
	}
}

func (c *ledgerContent) apply(line string) {
	switch sign, ns, name := parseLine(line); sign {
	case '+', '!':
		c.names[blobKey{ns, name}] = sign == '+'
	case '-':
		delete(c.names, blobKey{ns, name})
	case '=':
		if sum, _ := hex.DecodeString(name); len(sum) == len(c.keys[ns]) {
			c.keys[ns] = [32]byte(sum)
		}
	default:
		c.intact = false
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

// newLedger replaces the ledger with one that has these names and keys.
func newLedger(path string, names map[blobKey]bool, keys map[string][32]byte) (*ledger, error) {
	next := path + ".new"
	f, err := os.OpenFile(next, os.O_CREATE|os.O_TRUNC|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return nil, fmt.Errorf("storage: %w", err)
	}

	out := bufio.NewWriter(f)
	_, err = fmt.Fprintf(out, "%s%d\n", ledgerPrefix, ledgerVersion)
	for k, readable := range names {
		_, _ = fmt.Fprintf(out, "+%s/%s\n", k.ns, k.name) // Flush returns the error
		if !readable {
			_, _ = fmt.Fprintf(out, "!%s/%s\n", k.ns, k.name)
		}
	}

	for ns, sum := range keys {
		_, _ = fmt.Fprintf(out, "=%s/%x\n", ns, sum) // Flush returns the error
	}

	err = errors.Join(err, out.Flush(), f.Sync())
	if err == nil {
		err = errors.Join(os.Rename(next, path), syncDir(filepath.Dir(path)))
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("storage: %w", err), f.Close(), ignoreMissing(os.Remove(next)))
	}

	return &ledger{file: f}, nil
}

// continueLedger opens the ledger without compacting it.
func continueLedger(path string, intact bool) (*ledger, error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return nil, fmt.Errorf("storage: the disk is too full for a new ledger: %w", err)
	}

	return &ledger{file: f, torn: !intact}, nil
}

// record records that a blob was added ('+'), deleted ('-') or unreadable ('!'). Session markers aren't recorded.
func (l *ledger) record(sign byte, ns, name string) {
	if blob.IsSessionMarker(name) {
		return
	}

	l.mu.Lock()
	defer l.mu.Unlock()

	line := string(sign) + ns + "/" + name + "\n"
	if l.torn {
		line = "~\n" + line // no name has this character, so half a line can't pass for a whole one
	}

	_, err := l.file.WriteString(line)
	l.torn = err != nil
	if err != nil && l.writeErr == nil {
		l.writeErr = err
	}
}

// recordKey records the checksum of a repository's key; zero means that it has none.
func (l *ledger) recordKey(ns string, sum [32]byte) { l.record('=', ns, hex.EncodeToString(sum[:])) }

// close closes the file and returns the first error.
func (l *ledger) close() error { return errors.Join(l.writeErr, l.file.Close()) }
