package buckets

import (
	"strings"

	"bcm/api/naming"
	"bcm/fsm"
	"bcm/fsm/bucket"
	"bcm/fsm/grid"
	"bcm/fsm/table"
)

// Find returns the bucket with an id or a name. It also accepts the name without its prefix, and
// the name of the bucket's storage.
func Find(v *fsm.View, ref string) (*bucket.Bucket, error) {
	if b, ok := v.Buckets.Get(ref); ok {
		return b, nil
	}

	for _, nameOf := range []func(b *bucket.Bucket) string{
		func(b *bucket.Bucket) string { return b.Name },
		func(b *bucket.Bucket) string { return b.Report.Location.Name },
		func(b *bucket.Bucket) string { return OwnerName(v, b) },
	} {
		var ids []string
		for b := range v.Buckets.All() {
			if ref != "" && nameOf(b) == strings.TrimSuffix(ref, "/") {
				ids = append(ids, b.ID)
			}
		}

		if len(ids) > 1 {
			return nil, fsm.Errorf(fsm.Conflict, "%d buckets match %q; use one of their ids: %s",
				len(ids), ref, strings.Join(ids, ", "))
		}
		if len(ids) == 1 {
			return Find(v, ids[0])
		}
	}

	return nil, fsm.Errorf(fsm.NotFound, "no bucket %q", ref)
}

// UniqueName returns the name of a bucket, or its id if another bucket has the same name.
func UniqueName(v *fsm.View, b *bucket.Bucket) string {
	if v.Buckets.Count(table.NameIndex, b.Name) > 1 {
		return b.ID
	}

	return b.Name
}

// OwnerName returns the name of the storage that owns a bucket, also of a removed one. It is "" if
// the bucket has no owner.
func OwnerName(v *fsm.View, b *bucket.Bucket) string {
	switch {
	case b.Owner == "":
		return ""
	case b.Removed != nil:
		return b.Removed.Name
	}

	return naming.Node(v, b.Owner)
}

// Object returns the reference to a bucket.
func Object(b *bucket.Bucket) naming.Object { return naming.ObjectOf(bucket.Schema.Name, b.ID, b.Name) }

// OfNode returns the reference to the bucket that a node uses, or nil if it has reported none.
func OfNode(n *grid.Node) *naming.Object {
	if n.Bucket.StoreID == "" {
		return nil
	}

	return new(naming.ObjectOf(bucket.Schema.Name, n.Bucket.StoreID, n.Bucket.Location.String()))
}
