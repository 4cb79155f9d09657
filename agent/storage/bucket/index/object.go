package index

import (
	"fmt"
	"slices"
	"time"

	"github.com/fxamacker/cbor/v2"

	"bcm/agent/storage/blob"
	"bcm/fsm"
)

// Object is one version of a blob in the bucket. The package documentation lists its states.
type Object struct {
	Namespace, Name string
	Version         string // empty in a bucket without versions
	ETag            string // as the bucket sent it; shows an overwrite in a bucket without versions

	Size    int64
	Sum     [32]byte // SHA-256 of the content
	Created time.Time
	// Arrived is when the bucket received an object that the index learnt of from a listing. Reads as of a
	// time use it instead of Created, which anybody with the bucket's access keys can forge.
	Arrived time.Time
	// Unverified is set while Sum and Created are known only from an index snapshot.
	Unverified bool

	Mode        fsm.LockMode
	LockedUntil time.Time // by the bucket's clock; zero without a lock
	Lost        string    // why the object can't be served; empty if it can

	Deleted time.Time // zero while the blob is in use
	// Discarded is set with Deleted if the object needn't be kept for reads as of an earlier time.
	Discarded bool
	// Earlier lists when the blob existed before it was deleted and stored again.
	Earlier []Period
}

// Period is the time from storing a blob until deleting it, in nanoseconds since 1970.
type Period struct {
	From  int64 `cbor:"1,keyasint"`
	Until int64 `cbor:"2,keyasint"`
}

// Values of [Object.Lost] for objects whose content may be intact. They are stored, so they must not change.
const (
	Missing    = "missing"
	Unreadable = "the provider can't read it"
	Refused    = "the server refuses to serve it"
	NoMetadata = "lacks the metadata; copy with `rclone copy -M`"
)

// IsMissing reports whether the bucket has answered that it lacks the object.
func (o Object) IsMissing() bool { return o.Lost == Missing }

// IsUndescribed reports whether only a listing knows the object, so that it has no checksum.
func (o Object) IsUndescribed() bool {
	return !o.IsDeleted() && (o.Lost == Refused || o.Lost == NoMetadata)
}

// NeedsLock reports whether blobs of this name get an object lock. Session markers and the one
// replaceable blob don't, because they live only for minutes and no backup depends on them.
func NeedsLock(name string) bool { return !blob.IsSessionMarker(name) && !blob.IsReplaceable(name) }

// IsDeleted reports whether the blob was deleted, and the object only waits for its removal.
func (o Object) IsDeleted() bool { return !o.Deleted.IsZero() }

// InUse reports whether the blob is neither deleted nor lost.
func (o Object) InUse() bool { return !o.IsDeleted() && o.Lost == "" }

// RemovableAt returns when a deleted object may be removed from the bucket.
func (o Object) RemovableAt(keepDeleted time.Duration) time.Time {
	at := o.Deleted
	if !o.Discarded {
		at = at.Add(keepDeleted)
	}
	if o.LockedUntil.After(at) {
		return o.LockedUntil
	}

	return at
}

// Info returns the blob's metadata.
func (o Object) Info() blob.Info {
	return blob.Info{
		Name:    o.Name,
		Size:    o.Size,
		Created: o.Created,
		Sum:     o.Sum,
	}
}

// ExistsSince returns the time from which reads as of a time see the blob.
func (o Object) ExistsSince() time.Time {
	if !o.Arrived.IsZero() {
		return o.Arrived
	}

	return o.Created
}

// AsOf returns the blob's metadata at a time, or now if that is zero. It returns false if the blob
// didn't exist then, or can't be served.
func (o Object) AsOf(at time.Time) (blob.Info, bool) {
	info := o.Info()
	if at.IsZero() {
		return info, o.InUse()
	}
	if o.Lost != "" || o.Discarded {
		return info, false
	}

	notYetDeleted := !o.IsDeleted() || at.Before(o.Deleted) || at.Equal(blob.AnyTime)
	if !at.Before(o.ExistsSince()) && notYetDeleted {
		return info, true
	}

	for _, p := range o.Earlier {
		if p.From <= at.UnixNano() && at.UnixNano() < p.Until {
			info.Created = time.Unix(0, p.From)
			return info, true
		}
	}

	return info, false
}

// record is the stored form of an [Object], without the parts of its key. Times are nanoseconds
// since 1970.
type record struct {
	Size        int64        `cbor:"1,keyasint"`
	Sum         [32]byte     `cbor:"2,keyasint"`
	Created     int64        `cbor:"3,keyasint"`
	LockedUntil int64        `cbor:"4,keyasint,omitempty"`
	Lost        string       `cbor:"5,keyasint,omitempty"`
	Deleted     int64        `cbor:"6,keyasint,omitempty"`
	Discarded   bool         `cbor:"7,keyasint,omitempty"`
	Earlier     []Period     `cbor:"8,keyasint,omitempty"`
	ETag        string       `cbor:"9,keyasint,omitempty"`
	Arrived     int64        `cbor:"10,keyasint,omitempty"`
	Unverified  bool         `cbor:"11,keyasint,omitempty"`
	Mode        fsm.LockMode `cbor:"12,keyasint,omitempty"`
}

func (o Object) encode() ([]byte, error) {
	return cbor.Marshal(record{
		Size:        o.Size,
		Sum:         o.Sum,
		Created:     toNanos(o.Created),
		LockedUntil: toNanos(o.LockedUntil),
		Lost:        o.Lost,
		Deleted:     toNanos(o.Deleted),
		Discarded:   o.Discarded,
		Earlier:     o.Earlier,
		ETag:        o.ETag,
		Arrived:     toNanos(o.Arrived),
		Unverified:  o.Unverified,
		Mode:        o.Mode,
	})
}

func decode(key, value []byte) (Object, error) {
	o, ok := parseTableKey(key)
	if !ok {
		return Object{}, fmt.Errorf("%w: invalid key %q", ErrDamaged, key)
	}

	var r record
	if err := cbor.Unmarshal(value, &r); err != nil {
		return Object{}, fmt.Errorf("%w: %s: %w", ErrDamaged, o.Key(), err)
	}

	o.Size, o.Sum = r.Size, r.Sum
	o.Created, o.LockedUntil = fromNanos(r.Created), fromNanos(r.LockedUntil)
	o.Deleted, o.Discarded = fromNanos(r.Deleted), r.Discarded
	o.Lost, o.Earlier = r.Lost, r.Earlier
	o.Arrived, o.Unverified = fromNanos(r.Arrived), r.Unverified
	o.ETag, o.Mode = r.ETag, r.Mode

	return o, nil
}

// MarshalBinary encodes the whole object, for index snapshots.
func (o Object) MarshalBinary() ([]byte, error) {
	value, err := o.encode()

	return slices.Concat(o.tableKey(), []byte{0}, value), err
}

// UnmarshalBinary decodes the result of [Object.MarshalBinary].
func (o *Object) UnmarshalBinary(data []byte) (err error) {
	version := slices.Index(data, 0) + 1
	length := slices.Index(data[version:], 0)
	if length < 0 {
		return fmt.Errorf("%w: incomplete object", ErrDamaged)
	}

	*o, err = decode(data[:version+length], data[version+length+1:])
	if err != nil {
		return err
	}

	return o.check()
}

func toNanos(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}

	return t.UnixNano()
}

func fromNanos(nanos int64) time.Time {
	if nanos == 0 {
		return time.Time{}
	}

	return time.Unix(0, nanos)
}
