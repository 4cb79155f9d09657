package index

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"runtime/debug"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"
)

// formatVersion is the version of the file that this program writes.
const formatVersion = 1

// ErrDamaged is wrapped when the file can't be understood. The index can be rebuilt from the bucket.
var ErrDamaged = errors.New("the index of the bucket is damaged")

// The tables of the file; see the package documentation.
var (
	objectsTable = []byte("objects")
	endsTable    = []byte("ends")
	deletedTable = []byte("deleted")
	lostTable    = []byte("lost")
	totalsTable  = []byte("totals")
	valuesTable  = []byte("values")

	formatKey = []byte("format")
)

// Index is an open index. Its methods are safe for concurrent use.
type Index struct {
	db      *bolt.DB
	names   nameLocks
	damaged atomic.Bool

	commitMu sync.Mutex // held while changes are written
	queueMu  sync.Mutex
	queue    []*queuedChange

	totalsMu sync.RWMutex
	totals   map[string]Totals // by namespace, as in the file
}

// Totals are the sums of a namespace.
type Totals struct {
	Blobs        int64 `json:"blobs"` // in use
	Bytes        int64 `json:"bytes"`
	Deleted      int64 `json:"deleted"` // objects that wait for their removal
	DeletedBytes int64 `json:"deleted_bytes"`
	Lost         int64 `json:"lost"`
	Unlocked     int64 `json:"unlocked"`          // blobs in use that need a lock and never had one
	Refused      int64 `json:"refused,omitempty"` // included in Lost
	NoMetadata   int64 `json:"bare,omitempty"`    // included in Lost

	Digest uint64 `json:"digest,omitempty"` // of the blobs in use
}

// add adds an object to the totals (sign 1) or subtracts it (sign -1).
func (t *Totals) add(o Object, sign int64) {
	switch {
	case o.IsDeleted():
		t.Deleted += sign
		t.DeletedBytes += sign * o.Size
	case o.Lost == Refused:
		t.Lost, t.Refused = t.Lost+sign, t.Refused+sign
	case o.Lost == NoMetadata:
		t.Lost, t.NoMetadata = t.Lost+sign, t.NoMetadata+sign
	case o.Lost != "":
		t.Lost += sign
	default:
		t.Blobs += sign
		t.Bytes += sign * o.Size
		t.Digest += uint64(sign) * o.Info().Hash()
		if NeedsLock(o.Name) && o.LockedUntil.IsZero() {
			t.Unlocked += sign
		}
	}
}

// Open opens the index in a file, creating it if needed. It refuses the file of a newer version and
// leaves it unchanged.
func Open(path string) (*Index, error) {
	x := &Index{totals: map[string]Totals{}}
	err := x.catchDamage(func() (err error) {
		x.db, err = bolt.Open(path, 0o600, &bolt.Options{Timeout: time.Second, FreelistType: bolt.FreelistMapType})
		return err
	})

	// bbolt has no error value for some kinds of damage, such as a file that is too short.
	_, fromSystem := errors.AsType[syscall.Errno](err)
	aboutContent := err != nil && !fromSystem && !errors.Is(err, bolterrors.ErrTimeout)
	if aboutContent && !x.Damaged() {
		err = fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}

	if err := x.update(x.load); err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", path, err), x.db.Close())
	}

	return x, nil
}

// load checks the version, creates missing tables and reads the totals.
func (x *Index) load(tx *bolt.Tx) error {
	for _, name := range [][]byte{objectsTable, endsTable, deletedTable, lostTable, totalsTable, valuesTable} {
		if _, err := tx.CreateBucketIfNotExists(name); err != nil {
			return err
		}
	}

	values := tx.Bucket(valuesTable)
	if text := values.Get(formatKey); text != nil {
		version, err := strconv.Atoi(string(text))
		if err != nil {
			return fmt.Errorf("%w: %q is not a version", ErrDamaged, text)
		}
		if version > formatVersion {
			return fmt.Errorf("the index was written by a newer version of bcm (version %d, this program supports "+
				"up to %d); install that version of bcm. Nothing was changed", version, formatVersion)
		}
	}

	if err := values.Put(formatKey, []byte(strconv.Itoa(formatVersion))); err != nil {
		return err
	}

	err := tx.Bucket(totalsTable).ForEach(func(ns, value []byte) error {
		var t Totals
		if err := json.Unmarshal(value, &t); err != nil {
			return fmt.Errorf("%w: totals of %s: %w", ErrDamaged, ns, err)
		}

		x.totals[string(ns)] = t
		return nil
	})
	if err != nil {
		return err
	}

	return x.addDigests(tx)
}

// Close closes the file.
func (x *Index) Close() error { return x.db.Close() }

// Damaged reports whether a call has failed with [ErrDamaged].
func (x *Index) Damaged() bool { return x.damaged.Load() }

// Totals returns the sums of a namespace.
func (x *Index) Totals(ns string) Totals {
	x.totalsMu.RLock()
	defer x.totalsMu.RUnlock()

	return x.totals[ns]
}

// Namespaces returns the sums of all namespaces that have or had objects.
func (x *Index) Namespaces() map[string]Totals {
	x.totalsMu.RLock()
	defer x.totalsMu.RUnlock()

	return maps.Clone(x.totals)
}

// Value reads the value that was stored under a name into v. It returns false if there is none.
func (x *Index) Value(name string, v any) (found bool, err error) {
	err = x.view(func(tx *bolt.Tx) error {
		data := tx.Bucket(valuesTable).Get([]byte(name))
		if found = data != nil; !found {
			return nil
		}
		if err := json.Unmarshal(data, v); err != nil {
			return fmt.Errorf("%w: value %s: %w", ErrDamaged, name, err)
		}

		return nil
	})

	return found, err
}

// SetValue stores v as JSON under a name; nil removes the value.
func (x *Index) SetValue(name string, v any) error {
	return x.Apply(Change{Values: map[string]any{name: v}})
}

func (x *Index) view(read func(*bolt.Tx) error) error {
	return x.catchDamage(func() error { return x.db.View(read) })
}

func (x *Index) update(write func(*bolt.Tx) error) error {
	return x.catchDamage(func() error { return x.db.Update(write) })
}

// catchDamage turns the panics and memory faults with which bbolt reacts to a damaged file into an
// error.
func (x *Index) catchDamage(do func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if caught := recover(); caught != nil {
			err = fmt.Errorf("%w: %v", ErrDamaged, caught)
		}
		if errors.Is(err, ErrDamaged) {
			x.damaged.Store(true)
		}
	}()

	return do()
}
