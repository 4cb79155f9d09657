package table

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"
)

// fileFormat is the current format. Format 1 had no changes after the document.
const fileFormat = 2

// file is the data file: a JSON document with all data, followed by one line per later
// change. When the changes have become longer than the document, a new document replaces the
// file by a rename. So the cost of a change doesn't depend on the size of the data, and the
// file is readable whenever the process ends.
type file struct {
	path string

	mu             sync.Mutex // held during a write; waiting changes share the next write
	writtenVersion uint64
	documentSize   int // length of the document; 0 forces a new one
	changesSize    int // length of the changes after the document
	lock           *os.File
}

// openFile locks the data directory for this process.
func openFile(dir string) (*file, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}

	lock, err := os.OpenFile(filepath.Join(dir, "sesamsim.pid"), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		return nil, errors.Join(fmt.Errorf("another server runs in %s: %w", dir, err), lock.Close())
	}
	if err := writePid(lock); err != nil {
		return nil, errors.Join(err, lock.Close())
	}

	return &file{path: filepath.Join(dir, "sesam.json"), lock: lock}, nil
}

func writePid(f *os.File) error {
	if err := f.Truncate(0); err != nil {
		return err
	}
	_, err := f.WriteAt(fmt.Appendf(nil, "%d\n", os.Getpid()), 0)
	return err
}

// ServerPID returns the pid of the server that uses the directory. A killed server leaves its pid,
// which another process may have now, but not its lock.
func ServerPID(dir string) (int, error) {
	f, err := os.Open(filepath.Join(dir, "sesamsim.pid"))
	if err != nil {
		return 0, err
	}
	defer f.Close()

	var pid int
	_, err = fmt.Fscan(f, &pid)
	if err != nil || syscall.Flock(int(f.Fd()), syscall.LOCK_SH|syscall.LOCK_NB) == nil {
		return 0, fmt.Errorf("no server runs in %s", dir)
	}

	return pid, nil
}

// close releases the directory. The pid file is emptied, not removed, because another process
// may be waiting for its lock.
func (f *file) close() error {
	// Closing alone keeps the lock while a child that is being started has a copy of the descriptor.
	return errors.Join(f.lock.Truncate(0), syscall.Flock(int(f.lock.Fd()), syscall.LOCK_UN), f.lock.Close())
}

// flush returns once the file has the given version or a later one.
func (f *file) flush(db *DB, version uint64) error {
	f.mu.Lock()
	defer f.mu.Unlock()

	if f.writtenVersion >= version {
		return nil
	}

	rewrite := f.changesSize >= f.documentSize
	content, version := db.takeUnwritten(rewrite)
	write := f.appendChanges
	if rewrite {
		write = f.replace
	}

	if err := write(content); err != nil {
		f.documentSize, f.changesSize = 0, 0 // part of the content may have been written
		return fmt.Errorf("writing the data file: %w", err)
	}

	f.writtenVersion = version
	return nil
}

func (f *file) replace(content []byte) error {
	part := f.path + ".part"
	if err := os.WriteFile(part, content, 0o600); err != nil {
		return err
	}

	f.documentSize, f.changesSize = len(content), 0
	return os.Rename(part, f.path)
}

func (f *file) appendChanges(changes []byte) error {
	out, err := os.OpenFile(f.path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}

	f.changesSize += len(changes)
	_, err = out.Write(changes)
	return errors.Join(err, out.Close())
}

// takeUnwritten returns the changes that the file lacks, or all data, and the resulting version.
func (db *DB) takeUnwritten(allData bool) (content []byte, version uint64) {
	db.mu.Lock()
	defer db.mu.Unlock()

	content, db.unwrittenChanges = db.unwrittenChanges, nil
	if allData {
		content = db.encode()
	}

	return content, db.version
}

// Document returns all data as in the data file, with one row per line.
func (db *DB) Document() []byte {
	db.mu.RLock()
	defer db.mu.RUnlock()
	return db.encode()
}

func (db *DB) encode() []byte {
	t := &Tx{db: db}
	var b bytes.Buffer
	fmt.Fprintf(&b, "{\"format\":%d,\"tables\":{", fileFormat)

	for i, d := range db.schemas {
		if i > 0 {
			b.WriteByte(',')
		}

		fmt.Fprintf(&b, "\n%q:[", d.Name)
		for j, r := range t.All(d.Name) {
			if j > 0 {
				b.WriteByte(',')
			}
			b.WriteByte('\n')
			b.Write(db.tables[d.Name].rows[keyOf(d, r)].line)
		}

		b.WriteByte(']')
	}

	b.WriteString("}}\n")
	return b.Bytes()
}

// load reads the data from the file. fresh is true if there is none.
func (f *file) load(db *DB) (fresh bool, err error) {
	in, err := os.Open(f.path)
	if errors.Is(err, fs.ErrNotExist) {
		return true, nil
	}
	if err != nil {
		return false, err
	}
	defer in.Close()

	var content struct {
		Format int
		Tables map[string][]map[string]any
	}

	d := json.NewDecoder(bufio.NewReader(in))
	d.UseNumber()
	if err := d.Decode(&content); err != nil {
		return false, fmt.Errorf("%s cannot be read: %w", f.path, err)
	}
	if content.Format < 1 || content.Format > fileFormat {
		return false, fmt.Errorf("%s has format %d, this program reads up to %d", f.path, content.Format, fileFormat)
	}

	_, err = db.apply(time.Time{}, func(t *Tx) error {
		for _, d := range db.schemas {
			for _, m := range content.Tables[d.Name] {
				if err := t.restore(d, m); err != nil {
					return err
				}
			}
		}

		return t.replay(d)
	})
	if err != nil {
		return false, fmt.Errorf("%s: %w", f.path, err)
	}

	return false, nil
}

// replay applies the changes after the document. The last one may be incomplete if the process
// was killed; it was never acknowledged.
func (t *Tx) replay(lines *json.Decoder) error {
	for {
		var change []struct {
			Table string
			Row   map[string]any
			Gone  int64
		}

		err := lines.Decode(&change)
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("a change cannot be read: %w", err)
		}

		for _, c := range change {
			tab := t.db.tables[c.Table]
			if tab == nil {
				return fmt.Errorf("a change of the unknown table %q", c.Table)
			}

			if c.Row == nil {
				t.Drop(tab.schema, t.ByID(c.Table, c.Gone))
			} else if err := t.restore(tab.schema, c.Row); err != nil {
				return err
			}
		}
	}
}

func (t *Tx) restore(d *Schema, m map[string]any) error {
	r, err := d.decodeRow(m)
	if err != nil {
		return fmt.Errorf("%s: %w", d.Name, err)
	}

	t.Put(d, r)
	return nil
}

// decodeRow converts a row of the data file.
func (d *Schema) decodeRow(m map[string]any) (Row, error) {
	r := Row{}
	for i := range d.Fields {
		f := &d.Fields[i]
		v := m[f.Name]
		var err error
		switch {
		case v == nil:
			r[f.Name] = nil
		case f.Kind == Ref:
			plain := Field{Name: f.Name, Kind: Integer}
			r[f.Name], err = plain.canonical(nil, v)
		case f.Kind == IDs:
			r[f.Name], err = decodeIDs(v)
		default:
			r[f.Name], err = f.canonical(nil, v)
		}

		if err != nil {
			return nil, err
		}
	}

	return r, nil
}

func decodeIDs(v any) ([]int64, error) {
	l, ok := v.([]any)
	out := make([]int64, 0, len(l))
	for _, v := range l {
		n, isInt := AsInt(v)
		ok = ok && isInt
		out = append(out, n)
	}

	if !ok {
		return nil, errors.New("a list of ids was expected")
	}

	return out, nil
}
