package index

import (
	"encoding/json"
	"errors"
	"maps"

	bolt "go.etcd.io/bbolt"
)

// Change is a set of changes that become durable together or not at all.
type Change struct {
	Remove []Object       // identified by namespace, name and version; unknown ones are ignored
	Put    []Object       // each replaces the object with the same namespace, name and version
	Values map[string]any // as for [Index.SetValue]
}

// queuedChange is a change that waits for the next commit.
type queuedChange struct {
	Change
	done bool // guarded by Index.commitMu, like err
	err  error
}

// Put adds or replaces objects.
func (x *Index) Put(objects ...Object) error { return x.Apply(Change{Put: objects}) }

// Remove removes objects.
func (x *Index) Remove(objects ...Object) error { return x.Apply(Change{Remove: objects}) }

// Apply makes a change durable. Changes that arrive during a commit are written together by the
// next one. A change should have at most a few thousand objects, because it is held in memory.
func (x *Index) Apply(c Change) error {
	for _, o := range c.Put {
		if err := o.check(); err != nil {
			return err
		}
	}

	mine := &queuedChange{Change: c}
	x.queueMu.Lock()
	x.queue = append(x.queue, mine)
	x.queueMu.Unlock()

	x.commitMu.Lock()
	defer x.commitMu.Unlock()

	if mine.done {
		return mine.err
	}

	x.queueMu.Lock()
	batch := x.queue
	x.queue = nil
	x.queueMu.Unlock()

	err := x.commit(batch)
	for _, queued := range batch {
		queued.done, queued.err = true, err
	}

	return err
}

// commit writes changes in one transaction.
func (x *Index) commit(batch []*queuedChange) error {
	w := writer{index: x, totals: map[string]Totals{}}
	err := x.update(func(tx *bolt.Tx) error {
		w.tx = tx
		for _, queued := range batch {
			if err := w.apply(queued.Change); err != nil {
				return err
			}
		}

		for ns, t := range w.totals {
			if err := w.putJSON(totalsTable, ns, t); err != nil {
				return err
			}
		}

		return nil
	})
	if err != nil {
		return err
	}

	x.totalsMu.Lock()
	defer x.totalsMu.Unlock()

	maps.Copy(x.totals, w.totals)

	return nil
}

// writer keeps the tables consistent within a transaction.
type writer struct {
	index  *Index
	tx     *bolt.Tx
	totals map[string]Totals // of the namespaces that the transaction changes
}

func (w *writer) apply(c Change) error {
	for _, o := range c.Remove {
		if err := w.remove(o.tableKey()); err != nil {
			return err
		}
	}

	for _, o := range c.Put {
		if err := w.put(o); err != nil {
			return err
		}
	}

	for name, v := range c.Values {
		if err := w.putJSON(valuesTable, name, v); err != nil {
			return err
		}
	}

	return nil
}

func (w *writer) put(o Object) error {
	key := o.tableKey()
	value, err := o.encode()
	if err := errors.Join(err, w.remove(key)); err != nil {
		return err
	}

	w.count(o, 1)
	if table, entry := secondaryEntry(o); table != nil {
		if err := w.tx.Bucket(table).Put(entry, []byte{}); err != nil {
			return err
		}
	}

	return w.tx.Bucket(objectsTable).Put(key, value)
}

func (w *writer) remove(key []byte) error {
	objects := w.tx.Bucket(objectsTable)
	value := objects.Get(key)
	if value == nil {
		return nil
	}

	old, err := decode(key, value)
	if err != nil {
		return err
	}

	w.count(old, -1)
	if table, entry := secondaryEntry(old); table != nil {
		if err := w.tx.Bucket(table).Delete(entry); err != nil {
			return err
		}
	}

	return objects.Delete(key)
}

// secondaryEntry returns the table besides "objects" that lists an object, and the object's key in that table.
// Both are nil if there is none.
func secondaryEntry(o Object) (table, key []byte) {
	switch {
	case o.IsDeleted():
		return deletedTable, o.tableKey()
	case o.Lost != "":
		return lostTable, o.tableKey()
	case NeedsLock(o.Name):
		return endsTable, append(encodeEnd(o.LockedUntil), o.tableKey()...)
	default:
		return nil, nil
	}
}

func (w *writer) count(o Object, sign int64) {
	t, changed := w.totals[o.Namespace]
	if !changed {
		t = w.index.Totals(o.Namespace)
	}

	t.add(o, sign)
	w.totals[o.Namespace] = t
}

func (w *writer) putJSON(table []byte, key string, v any) error {
	if v == nil {
		return w.tx.Bucket(table).Delete([]byte(key))
	}

	data, err := json.Marshal(v)
	if err != nil {
		return err
	}

	return w.tx.Bucket(table).Put([]byte(key), data)
}
