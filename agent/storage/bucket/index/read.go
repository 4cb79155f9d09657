package index

import (
	"bytes"
	"iter"
	"time"

	bolt "go.etcd.io/bbolt"
)

// pageSize is the number of objects that an iterator reads in one transaction.
const pageSize = 1000

// Get returns all objects of a name, also deleted and lost ones.
func (x *Index) Get(ns, name string) (all []Object, err error) {
	for o, err := range x.All(ns, name+"\x00") {
		if err != nil {
			return nil, err
		}

		all = append(all, o)
	}

	return all, nil
}

// Current returns the object of a name that isn't deleted. It may be lost.
func (x *Index) Current(ns, name string) (Object, bool, error) {
	for o, err := range x.All(ns, name+"\x00") {
		if err != nil || !o.IsDeleted() {
			return o, err == nil, err
		}
	}

	return Object{}, false, nil
}

// Find returns one version of a name.
func (x *Index) Find(ns, name, version string) (o Object, found bool, err error) {
	key := Object{Namespace: ns, Name: name, Version: version}.tableKey()
	err = x.view(func(tx *bolt.Tx) (err error) {
		if value := tx.Bucket(objectsTable).Get(key); value != nil {
			o, err = decode(key, value)
			found = err == nil
		}

		return err
	})

	return o, found, err
}

// All returns the objects of a namespace whose names begin with prefix, or those of all namespaces
// if ns is empty. They come in the order of their keys in the bucket, and include deleted and lost
// ones.
//
// Like all iterators of the index, it holds no transaction while the loop's body runs, so the body
// may change the index. An object may have changed since it was read. An error ends the iteration.
func (x *Index) All(ns, prefix string) iter.Seq2[Object, error] {
	return x.scan(prefixRange(objectsTable, ns, prefix))
}

// After returns the objects of a namespace whose names sort after name.
func (x *Index) After(ns, name string) iter.Seq2[Object, error] {
	r := prefixRange(objectsTable, ns, "")
	r.from = []byte(ns + "/" + name + "\x01")

	return x.scan(r)
}

// Deleted returns the deleted objects of a namespace, or of all namespaces if ns is empty.
func (x *Index) Deleted(ns string) iter.Seq2[Object, error] {
	return x.scan(prefixRange(deletedTable, ns, ""))
}

// Lost returns the lost objects of a namespace, or of all namespaces if ns is empty.
func (x *Index) Lost(ns string) iter.Seq2[Object, error] {
	return x.scan(prefixRange(lostTable, ns, ""))
}

// LocksEndingBefore returns the blobs in use that need an object lock, and whose lock ends before a time.
// Those without a lock come first, and the others follow by the end of their lock.
func (x *Index) LocksEndingBefore(before time.Time) iter.Seq2[Object, error] {
	limit := encodeEnd(before)

	return x.scan(keyRange{
		table:    endsTable,
		contains: func(key []byte) bool { return bytes.Compare(key, limit) < 0 },
		skip:     endLength,
	})
}

// FirstEnd returns the earliest end of an object lock among the blobs in use, zero if none has a lock.
func (x *Index) FirstEnd() (end time.Time, err error) {
	err = x.view(func(tx *bolt.Tx) error {
		if key, _ := tx.Bucket(endsTable).Cursor().Seek(encodeEnd(time.Unix(0, 1))); key != nil {
			end = decodeEnd(key)
		}

		return nil
	})

	return end, err
}

// keyRange selects consecutive keys of a table.
type keyRange struct {
	table    []byte
	from     []byte
	contains func(key []byte) bool
	skip     int // length of the part of a key that precedes the object's key
}

func prefixRange(table []byte, ns, prefix string) keyRange {
	var from []byte
	if ns != "" {
		from = []byte(ns + "/" + prefix)
	}

	return keyRange{
		table:    table,
		from:     from,
		contains: func(key []byte) bool { return bytes.HasPrefix(key, from) },
	}
}

func (x *Index) scan(r keyRange) iter.Seq2[Object, error] {
	return func(yield func(Object, error) bool) {
		for rest := r; ; {
			page, next, err := x.readPage(rest)
			if err != nil {
				yield(Object{}, err)
				return
			}

			for _, o := range page {
				if !yield(o, nil) {
					return
				}
			}

			if next == nil {
				return
			}

			rest.from = next
		}
	}
}

// readPage returns the first objects of a range, and the key of the next one if there is any.
func (x *Index) readPage(r keyRange) (page []Object, next []byte, err error) {
	err = x.view(func(tx *bolt.Tx) error {
		objects, cursor := tx.Bucket(objectsTable), tx.Bucket(r.table).Cursor()
		for key, value := cursor.Seek(r.from); key != nil && r.contains(key); key, value = cursor.Next() {
			if len(page) == pageSize {
				next = bytes.Clone(key)
				break
			}

			if len(value) == 0 { // the other tables only refer to objects
				value = objects.Get(key[r.skip:])
			}

			o, err := decode(key[r.skip:], value)
			if err != nil {
				return err
			}

			page = append(page, o)
		}

		return nil
	})

	return page, next, err
}
