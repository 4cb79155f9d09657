package bucketapi

import (
	"slices"
	"time"

	"bcm/api/health"
	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// Bucket is the data that a storage keeps below one prefix of an S3 bucket. Its settings are in the
// configuration of the storage, and can't be changed here.
type Bucket struct {
	rest.Meta

	// Name of the bucket with its prefix; buckets at different endpoints may have the same
	Name string `json:"name"`

	// The most serious problem: tampered, no_storage, offline (its storage is), unreachable,
	// locks_ending, locks_weakened, check_failed or unused; otherwise ok
	Status string `json:"status"`

	// Reason for the status; empty if it is ok
	Reason string `json:"reason"`

	Location BucketLocation `json:"location"`

	// Name of the owner, the only storage that may change the bucket. It stays after the storage
	// was removed, until another one takes its place
	Storage string `json:"storage"`

	// Whether the owner is a node of the grid; false after its removal
	HasStorage bool `json:"has_storage"`

	// Names of further storages that are configured for this bucket and prefix; they store nothing
	OtherStorages []string `json:"other_storages"`

	// Time of the storage's last report, from which the other fields come
	ReportedAt time.Time `json:"reported_at"`

	// Bytes of all blobs, with deleted ones that are still kept
	Used int64 `json:"used"`

	// Bytes that the storage may use; 0 means no limit
	Capacity int64 `json:"capacity"`

	// Deleted data that can't be removed before its lock ends
	Locked int64 `json:"locked_bytes"`

	// End of the last lock of deleted data
	LockedUntil *time.Time `json:"locked_until"`

	// Price of a full scrub of all repositories in the bucket
	FullScrub health.FullScrub `json:"full_scrub"`

	// Time for which the provider charges even if an object is deleted sooner; absent if unknown
	MinimumDuration string `json:"minimum_duration,omitempty"`

	// Absent if the storage sets no locks
	Locks *BucketLocks `json:"locks,omitempty"`

	// How the locks were removed or shortened; absent if they weren't, or a user has acknowledged it
	Weakened string `json:"weakened,omitempty"`

	// Absent before the first check
	Check *BucketCheck `json:"check,omitempty"`

	// Absent while the bucket answers
	Outage *BucketOutage `json:"outage,omitempty"`

	// Absent unless the storage has recently found changes that it didn't make
	Tampering *BucketTampering `json:"tampering,omitempty"`

	// Absent if the configuration of the storage has none
	Prices *BucketPrices `json:"prices,omitempty"`
}

func bucketTable(v *fsm.View) table.Table[fsm.Bucket] { return v.Buckets }
func bucketMeta(b *fsm.Bucket) *table.Meta            { return &b.Meta }

func showBucket(a *rest.API, v *fsm.View, b *fsm.Bucket) Bucket {
	status, reason := health.BucketStatusOf(v, b, a.Now())
	space := health.BucketSpaceOf(v, b)

	out := Bucket{
		Meta:            rest.MetaOf(&b.Meta),
		Name:            b.Name,
		Status:          string(status),
		Reason:          reason,
		Location:        BucketLocation(b.Report.Location),
		Storage:         health.BucketOwnerName(v, b),
		HasStorage:      v.Nodes.Has(b.Owner),
		OtherStorages:   []string{},
		ReportedAt:      b.ReportedAt.Time(),
		Used:            space.Used,
		Locked:          space.Locked,
		LockedUntil:     model.TimeOrNil(space.LockedUntil),
		FullScrub:       health.FullScrubOf(b, space.LiveBlobs, space.Live),
		MinimumDuration: model.FormatDuration(health.MinimumDuration(&b.Report)),
		Locks:           showLocks(&b.Report.Locks),
		Weakened:        b.WeakeningText(),
		Check:           showCheck(&b.Report.Check),
		Outage:          showOutage(&b.Report.Outage),
		Tampering:       showTampering(b),
		Prices:          showPrices(&b.Report.Prices),
	}

	for n := range v.Nodes.By("bucket", b.ID) {
		if n.ID == b.Owner {
			out.Capacity = n.Capacity.Total
		} else {
			out.OtherStorages = append(out.OtherStorages, n.Name)
		}
	}

	slices.Sort(out.OtherStorages)

	return out
}

// redactBucket removes the names of changed objects, which may belong to hidden repositories.
func redactBucket(c *rest.Call, _ *fsm.Bucket, shown *Bucket) {
	if shown.Tampering != nil && c.Filter().HidesAnything() {
		shown.Tampering.Examples = []string{}
	}
}

// BucketNoun defines buckets.
func BucketNoun(now func() time.Time) rest.Noun[fsm.Bucket, Bucket] {
	return rest.Noun[fsm.Bucket, Bucket]{
		Name:        "buckets",
		Right:       fsm.NodesRead,
		OperationID: "listBuckets",
		Summary:     "List the buckets in which storages keep their data",
		Table:       bucketTable,
		Meta:        bucketMeta,
		Show:        showBucket,
		Redact:      redactBucket,
		DefaultSort: "name",
		Filters: []listing.Filter[fsm.Bucket]{{
			Name:          "status",
			Summary:       "Status of the bucket",
			AllowedValues: rest.Strings(health.BucketStatuses()),
			HasInView: func(v *fsm.View, b *fsm.Bucket, key string) bool {
				status, _ := health.BucketStatusOf(v, b, now())
				return string(status) == key
			},
		}},
		Orders: []listing.Order[fsm.Bucket]{
			listing.ByName("name", func(b *fsm.Bucket) string { return b.Name }),
			listing.ByComputedNumber("used", func(v *fsm.View, b *fsm.Bucket) int64 {
				return health.BucketSpaceOf(v, b).Used
			}),
			listing.ByCreation("", bucketMeta),
			listing.ByChange(bucketMeta),
		},
		MatchRelated: func(v *fsm.View, q string) func(b *fsm.Bucket) bool {
			return func(b *fsm.Bucket) bool { return model.AnyContains(q, health.BucketOwnerName(v, b)) }
		},
		Routes: []rest.Route{
			rest.Get("/v1/buckets/{bucket}", fsm.NodesRead, "getBucket",
				"Get a bucket by its id, its name without the prefix, or the name of its storage",
				rest.Handle(getBucket)),
			rest.Delete("/v1/buckets/{bucket}", fsm.NodesWrite, "removeBucket",
				"Give up a bucket that has no storage; nothing in it is deleted",
				rest.NoContent(removeBucket)),
			rest.Post("/v1/buckets/{bucket}/acknowledge", fsm.NodesWrite, "acknowledgeTampering",
				"End the alerts about weakened locks, and about the foreign changes found in a bucket so far",
				rest.Handle(acknowledgeTampering)),
			costRoute(),
		},
	}
}

func getBucket(c *rest.Call) (Bucket, error) {
	b, err := health.FindBucket(c.View, c.PathParam("bucket"))
	if err != nil {
		return Bucket{}, err
	}

	return rest.ShowTo(c, b, showBucket, redactBucket), nil
}

func removeBucket(c *rest.Call) error {
	index, err := c.IfMatch()
	if err != nil {
		return err
	}

	// A repeated request gets the remembered result, although its first attempt has removed the
	// bucket.
	id := c.PathParam("bucket")
	b, err := health.FindBucket(c.View, id)

	switch {
	case err == nil:
		id = b.ID
	case fsm.CodeOf(err) != fsm.NotFound || !c.HasClientRequestID():
		return err
	}

	_, err = c.Apply(&command.RemoveBucket{ID: id, IfIndex: index})

	return err
}

func acknowledgeTampering(c *rest.Call) (Bucket, error) {
	b, err := health.FindBucket(c.View, c.PathParam("bucket"))
	if err != nil {
		return Bucket{}, err
	}

	b, err = rest.ApplyAndGet(c, &command.AcknowledgeTampering{ID: b.ID}, "bucket", bucketTable)
	if err != nil {
		return Bucket{}, err
	}

	return rest.ShowTo(c, b, showBucket, redactBucket), nil
}
