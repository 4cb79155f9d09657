package table

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/internal/test/sesamsim/apierror"
)

// DB has all data as rows in tables. One lock protects it: a change takes effect as a whole or
// not at all.
type DB struct {
	log     hclog.Logger
	schemas []*Schema
	file    *file // nil: nothing is stored

	mu               sync.RWMutex
	tables           map[string]*table
	version          uint64 // incremented by each change
	unwrittenChanges []byte // JSON lines for the data file
}

type table struct {
	schema *Schema
	rows   map[string]storedRow
	ids    map[int64]string // id → key
	maxID  int64            // the highest id; -1: no rows
}

// storedRow is a row and its JSON for the data file.
type storedRow struct {
	row  Row
	line []byte
}

// New returns an empty database. Tables must come before those that refer to them, because the
// data file has the same order.
func New(schemas []*Schema, log hclog.Logger) *DB {
	db := &DB{
		log:     log,
		schemas: schemas,
		tables:  map[string]*table{},
	}

	for _, d := range schemas {
		d.addCommonFields()
		db.tables[d.Name] = &table{
			schema: d,
			rows:   map[string]storedRow{},
			ids:    map[int64]string{},
			maxID:  -1,
		}
	}

	return db
}

// Open locks the directory for this process and loads the data file in it. From then on, every
// change is in that file. fresh is true if there was none.
func (db *DB) Open(dir string) (fresh bool, err error) {
	f, err := openFile(dir)
	if err != nil {
		return false, err
	}
	if fresh, err = f.load(db); err != nil {
		return false, errors.Join(err, f.close())
	}

	db.file = f
	return fresh, nil
}

// Close releases the directory.
func (db *DB) Close() error {
	if db.file == nil {
		return nil
	}
	return db.file.close()
}

// Schema returns the definition of a table.
func (db *DB) Schema(name string) *Schema { return db.tables[name].schema }

// Tx is one read or one change of the data. It must not be used after the function that
// received it has returned. Rows may, because they are immutable.
type Tx struct {
	Now   time.Time
	Dates DatePattern    // the client's date format; empty: milliseconds
	Zone  *time.Location // for Dates

	// Remote is false for the server's own GUI. A remote request may have only the forms that public clients use.
	Remote bool

	db      *DB
	undo    []func()
	journal [][]byte // JSON of stored and removed rows, for the file
}

// Schema returns the definition of a table.
func (t *Tx) Schema(name string) *Schema { return t.db.Schema(name) }

// View runs fn to read the data.
func (db *DB) View(now time.Time, fn func(*Tx) error) error {
	db.mu.RLock()
	defer db.mu.RUnlock()
	return fn(&Tx{db: db, Now: now})
}

// Change runs fn to change the data. If fn fails, nothing changes. When Change returns, the
// change is in the data file.
func (db *DB) Change(now time.Time, fn func(*Tx) error) error {
	version, err := db.apply(now, fn)
	if err != nil || db.file == nil {
		return err
	}
	return db.file.flush(db, version)
}

func (db *DB) apply(now time.Time, fn func(*Tx) error) (version uint64, err error) {
	db.mu.Lock()
	defer db.mu.Unlock()

	t := &Tx{db: db, Now: now}
	committed := false
	defer func() {
		if committed {
			return
		}

		for i := len(t.undo) - 1; i >= 0; i-- {
			t.undo[i]()
		}
	}()

	if err := fn(t); err != nil {
		return 0, err
	}

	committed = true
	if len(t.undo) > 0 {
		db.version++
		if db.file != nil {
			db.unwrittenChanges = fmt.Appendf(db.unwrittenChanges, "[%s]\n", bytes.Join(t.journal, []byte(",")))
		}
	}

	return db.version, nil
}

// keyOf returns the key of a row in its table.
func keyOf(d *Schema, r Row) string {
	if d.Key == "id" {
		return strconv.FormatInt(r.Int("id"), 10)
	}
	return r.Text(d.Key)
}

// Get returns the row with a key, nil if there is none.
func (t *Tx) Get(table, key string) Row { return t.db.tables[table].rows[key].row }

// ResolveClientKey returns the row with a key that a client has sent, nil if there is none. A
// number may have leading zeros and blanks, and a name may stand for an id.
func (t *Tx) ResolveClientKey(d *Schema, key string) (Row, error) {
	if d.Key != "id" {
		return t.byName(d.Name, key)
	}

	id, ok := AsInt(key)
	switch {
	case ok:
		return t.ByID(d.Name, id), nil
	case d.Label == "" || t.Remote && d.Name != "clients" && d.Name != "locations": // the public client tests these
		return nil, apierror.BadRequest("%s: %q is not an id", d.Name, key)
	}

	return t.byName(d.Name, key)
}

// ByID returns the row with an id, nil if there is none.
func (t *Tx) ByID(table string, id int64) Row {
	tab := t.db.tables[table]
	key, ok := tab.ids[id]
	if !ok {
		return nil
	}

	return tab.rows[key].row
}

// Named returns the row with a name, nil if there is none. The name need not be the key.
func (t *Tx) Named(table, name string) Row {
	tab := t.db.tables[table]
	if tab.schema.Key == "name" {
		return tab.rows[name].row
	}

	for _, r := range tab.rows {
		if r.row.Text(tab.schema.Label) == name && name != "" {
			return r.row
		}
	}

	return nil
}

// lookup returns the row with an id, name or key.
func (t *Tx) lookup(table string, v any) Row {
	switch v := v.(type) {
	case int64:
		return t.ByID(table, v)
	case string:
		if t.db.tables[table].schema.Key != "id" {
			return t.Get(table, v)
		}
		return t.Named(table, v)
	}

	return nil
}

// Rows returns the rows of a table in no particular order.
func (t *Tx) Rows(table string) iter.Seq[Row] {
	return func(yield func(Row) bool) {
		for _, r := range t.db.tables[table].rows {
			if !yield(r.row) {
				return
			}
		}
	}
}

// All returns the rows of a table sorted by key, or by id if the table is [Schema.OrderByCreation].
func (t *Tx) All(table string) []Row {
	tab := t.db.tables[table]
	out := make([]Row, 0, len(tab.rows))
	for _, r := range tab.rows {
		out = append(out, r.row)
	}

	key := tab.schema.Key
	slices.SortFunc(out, func(a, b Row) int {
		if key == "id" || tab.schema.OrderByCreation {
			return cmp.Compare(a.Int("id"), b.Int("id"))
		}
		return cmp.Compare(a.Text(key), b.Text(key))
	})

	return out
}

// isDuplicate reports whether another row has the same values in the unique fields.
func (t *Tx) isDuplicate(d *Schema, r Row) bool {
	if slices.Equal(d.Unique, []string{d.Key}) {
		other := t.Get(d.Name, keyOf(d, r))
		return other != nil && other["id"] != r["id"]
	}

	for _, o := range t.db.tables[d.Name].rows {
		same := o.row.Int("id") != r.Int("id")
		for _, name := range d.Unique {
			same = same && o.row[name] == r[name]
		}

		if same {
			return true
		}
	}

	return false
}

// NextID returns the highest id plus one, so that a released highest id is used again. New
// objects start at 1; predefined ones may have 0.
func (t *Tx) NextID(table string) int64 {
	tab := t.db.tables[table]
	if tab.maxID < 0 {
		return 1
	}
	return tab.maxID + 1
}

// Put stores a row under its key, without any check. It replaces a row with the same key.
func (t *Tx) Put(d *Schema, r Row) {
	line, err := json.Marshal(r)
	if err != nil { // can't happen, as rows have only JSON types
		t.db.log.Error("a row cannot be written", "table", d.Name, "err", err)
		return
	}

	t.journal = append(t.journal, fmt.Appendf(nil, `{"table":%q,"row":%s}`, d.Name, line))
	tab := t.db.tables[d.Name]
	key := keyOf(d, r)
	id := r.Int("id")

	if old, ok := tab.rows[key]; ok {
		t.undo = append(t.undo, func() { tab.rows[key] = old })
		tab.rows[key] = storedRow{r, line}
		return
	}

	top := tab.maxID
	t.undo = append(t.undo, func() {
		delete(tab.rows, key)
		delete(tab.ids, id)
		tab.maxID = top
	})

	tab.rows[key] = storedRow{r, line}
	tab.ids[id] = key
	tab.maxID = max(tab.maxID, id)
}

// Drop deletes a row without any check, and leaves the rows that refer to it as they are.
func (t *Tx) Drop(d *Schema, r Row) {
	tab := t.db.tables[d.Name]
	key := keyOf(d, r)
	id := r.Int("id")
	old, ok := tab.rows[key]
	if !ok {
		return
	}

	t.journal = append(t.journal, fmt.Appendf(nil, `{"table":%q,"gone":%d}`, d.Name, id))
	top := tab.maxID
	t.undo = append(t.undo, func() {
		tab.rows[key] = old
		tab.ids[id] = key
		tab.maxID = top
	})

	delete(tab.rows, key)
	delete(tab.ids, id)
	if id == tab.maxID {
		tab.maxID = -1
		for id := range tab.ids {
			tab.maxID = max(tab.maxID, id)
		}
	}
}

// logUnknown logs an unknown member, which is otherwise ignored.
func (t *Tx) logUnknown(table, name string) {
	t.db.log.Debug("unknown member ignored", "resource", table, "member", name)
}
