package bucket

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
)

// The owner claims the bucket by writing the fence of its election to the object "owner". A rival is another
// node whose claim has a greater fence. See ownerguard.go for the rules.

// ownerKey is the S3 key of the object that names the owner.
const ownerKey = "owner"

const (
	maxClaimSize = 4 << 10
	// clockTolerance is how far a genuine epoch may lie ahead of the bucket's clock. The epoch of a recovered
	// cluster is a Unix time.
	clockTolerance = time.Hour
)

// claim is the content of the object "owner".
type claim struct {
	Epoch uint64 `json:"epoch"`
	Index uint64 `json:"index"`
	Node  string `json:"node"`
}

func (c claim) fence() fsm.Fence { return fsm.Fence{Epoch: c.Epoch, Index: c.Index} }

// claimInterval is the interval in which the owner writes its claim again.
func (o *ownerGuard) claimInterval() time.Duration {
	return min(max(o.cfg.LockPeriod/24, 2*time.Second), time.Hour)
}

// claim writes the fence to the bucket unless a rival has a genuine claim. interrupted reports that another
// node may have changed the bucket since the last call.
func (o *ownerGuard) claim(ctx context.Context, fence fsm.Fence, confirmedAt time.Time) (interrupted bool, err error) {
	found, current, err := o.read(ctx, fence)
	if err != nil {
		return false, err
	}

	age := o.cfg.Client.Now().Sub(current.Modified)
	if fence.Less(found.fence()) {
		if err := o.judgeRival(found, fence, age, confirmedAt); err != nil {
			return true, err
		}

		o.cfg.Tampered(ownerKey, fmt.Sprintf("named an owner that this cluster has not elected (fence %d.%d)",
			found.Epoch, found.Index))
	}

	o.rivalSeenAt = time.Time{}
	if found.fence() == fence && age < o.claimInterval() {
		return false, nil
	}

	return found.fence() != fence, o.write(ctx, fence, current)
}

// read returns the current claim. It is zero if the object is missing, unreadable or has other content.
func (o *ownerGuard) read(ctx context.Context, own fsm.Fence) (found claim, current s3.Object, err error) {
	data, current, err := o.cfg.Client.ReadAll(ctx, ownerKey, "", maxClaimSize)
	switch {
	case errors.Is(err, s3.ErrMissing):
		if err := o.cfg.Client.ConfirmMissing(ctx, ownerKey); err != nil {
			return claim{}, s3.Object{}, err
		}
		if o.written.Key != "" {
			o.cfg.Tampered(ownerKey, "was deleted or hidden")

			return claim{}, s3.Object{}, o.cfg.Verify(ctx, own) // the whole bucket may have been emptied
		}

		return claim{}, s3.Object{}, nil
	case s3.IsOutage(err), errors.Is(err, s3.ErrChanged), ctx.Err() != nil:
		return claim{}, s3.Object{}, cmp.Or(err, ctx.Err())
	case err != nil: // such as an object that is too large, archived, or encrypted with somebody else's key
		if err := o.cfg.Verify(ctx, own); err != nil { // the access keys may be unable to read anything
			return claim{}, s3.Object{}, err
		}

		current.Key = ownerKey
	}

	if json.Unmarshal(data, &found) != nil || found.fence() == (fsm.Fence{}) {
		o.cfg.Tampered(ownerKey, "was overwritten with content that names no owner")
		found = claim{}
	}

	return found, current, nil
}

// judgeRival returns an error if this node has to yield to a rival, and nil if the rival's claim is forged.
func (o *ownerGuard) judgeRival(rival claim, own fsm.Fence, age time.Duration, confirmedAt time.Time) error {
	if o.rivalSeenAt.IsZero() {
		o.rivalSeenAt = time.Now()
	}

	var forged bool
	switch latest := o.cfg.Client.Now().Add(clockTolerance); {
	case rival.Epoch > max(own.Epoch+1, uint64(latest.Unix())):
		forged = true
	case rival.Epoch == own.Epoch: // a manager may lag behind the election for a moment
		forged = confirmedAt.Sub(o.rivalSeenAt) > min(2*time.Minute, o.claimInterval())
	default:
		forged = age > 3*o.claimInterval()
	}

	if forged {
		return nil
	}

	return fmt.Errorf("the node %.64q has claimed it with a later fence (%d.%d); "+
		"if the cluster was recovered elsewhere, stop this node", rival.Node, rival.Epoch, rival.Index)
}

// write replaces the current claim with this node's, and removes the older versions of the object that it
// knows.
func (o *ownerGuard) write(ctx context.Context, fence fsm.Fence, current s3.Object) error {
	data, err := json.Marshal(claim{Epoch: fence.Epoch, Index: fence.Index, Node: o.cfg.Node})
	if err != nil {
		return err
	}

	upload := s3.NewUpload(ownerKey, data)
	upload.IfMatch = current.ETag
	upload.IfAbsent = current.Key == "" && o.written.Key == ""

	stored, err := o.cfg.Client.Put(ctx, upload)
	if errors.Is(err, s3.ErrExists) && stored.ETag == "" { // some servers count a delete marker as an object
		upload.IfMatch, upload.IfAbsent = "", false
		stored, err = o.cfg.Client.Put(ctx, upload)
	}
	if err != nil {
		return err
	}

	obsolete := map[string]bool{current.VersionID: true, o.written.VersionID: true}
	o.written = stored
	for version := range obsolete {
		if version == "" || version == stored.VersionID || !o.cfg.Client.Capabilities().DeleteVersions {
			continue
		}
		if err := o.cfg.Client.Delete(ctx, ownerKey, version); err != nil {
			o.cfg.Log.Debug("could not remove an old version of the owner's object", "error", err)
		}
	}

	return nil
}
