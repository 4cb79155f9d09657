package check

import (
	"context"
	"errors"
	"slices"
	"strings"

	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
)

// isRefusal reports whether the server works, but refuses this request or doesn't support it.
func isRefusal(err error) bool {
	_, isAnswer := errors.AsType[*s3.Error](err)

	return isAnswer && (!s3.IsOutage(err) || errors.Is(err, s3.ErrNotS3))
}

func (c *checker) checkLockSettings(ctx context.Context) {
	const action, right = "read the settings of object lock", "s3:GetBucketObjectLockConfiguration"

	settings, err := c.client.LockSettings(ctx)

	switch {
	case errors.Is(err, s3.ErrDenied):
		c.note("the keys may not %s, so a default retention may go unnoticed; allow %s", action, right)
	case isRefusal(err): // the probe finds out whether locks work
	case err != nil:
		c.failed(err, Unusable, action, right)
	case settings.DefaultDays > 0:
		c.defaultRetention()
	case !settings.Enabled && c.options.Lock != fsm.NoLock:
		c.lacksLock("it is not enabled")
	case settings.Enabled && c.options.Lock == fsm.NoLock:
		c.note("the bucket has object lock, but the storage doesn't use it; set lock to protect the backups")
	}

	if err == nil {
		c.result.Capabilities.ObjectLock = settings.Enabled
	}
}

func (c *checker) defaultRetention() {
	c.problem(Unsafe, "the bucket %s has a default retention, which would also lock temporary objects; "+
		"remove it at the provider and leave object lock on: bcm locks the backups itself", c.client.Location().Name)
}

func (c *checker) lacksLock(reason string) {
	c.problem(Unsafe, "lock is %s, but object lock doesn't work in the bucket %s (%s); "+
		"create a bucket with object lock, or remove lock and lock_for",
		c.options.Lock, c.client.Location().Name, reason)
}

func (c *checker) checkLifecycle(ctx context.Context) {
	const action, right = "read the lifecycle rules", "s3:GetLifecycleConfiguration"

	rules, err := c.client.LifecycleRules(ctx)

	switch {
	case errors.Is(err, s3.ErrDenied):
		c.note("the keys may not %s, so rules that delete or archive backups may go unnoticed; allow %s", action, right)
	case isRefusal(err):
		c.note("the server doesn't show lifecycle rules; make sure that none deletes or archives the backups")
	case err != nil:
		c.failed(err, Unusable, action, right)
	}

	for _, rule := range rules {
		if touchesData(rule, c.client.Location().Prefix) {
			c.checkRule(ctx, rule)
		}
	}
}

// dataKeys are the prefixes of the object keys that a storage needs, below its prefix.
var dataKeys = []string{"blobs/", "index/", "owner", "store"}

// touchesData reports whether a rule applies to a storage's objects, which have no tags.
func touchesData(rule s3.LifecycleRule, prefix string) bool {
	return !rule.Tagged && slices.ContainsFunc(dataKeys, func(key string) bool {
		return strings.HasPrefix(prefix+key, rule.Prefix) || strings.HasPrefix(rule.Prefix, prefix+key)
	})
}

const removeRule = "remove the rule, or limit it to other folders"

// checkRule records a problem or a note for a lifecycle rule that endangers backups. Rules for noncurrent
// versions matter too, because anybody with write access can make a blob noncurrent.
func (c *checker) checkRule(ctx context.Context, rule s3.LifecycleRule) {
	archive := slices.IndexFunc(rule.Transitions, func(class string) bool { return c.mayBeArchive(ctx, class) })

	switch {
	case rule.DeletesCurrent:
		c.problem(Unsafe, "the lifecycle rule %q deletes objects in %s, which would destroy backups; %s",
			rule.ID, c.bucketPath(), removeRule)
	case archive >= 0:
		c.problem(Unsafe, "the lifecycle rule %q moves objects in %s to the archive class %s, "+
			"where they can't be read at once as far as bcm knows; %s",
			rule.ID, c.bucketPath(), rule.Transitions[archive], removeRule)
	case rule.DeletesNoncurrent && c.options.Lock == fsm.NoLock:
		c.problem(Unsafe, "the lifecycle rule %q deletes noncurrent versions in %s, "+
			"which would destroy backups that somebody has overwritten or hidden; %s",
			rule.ID, c.bucketPath(), removeRule)
	case rule.Unknown != "":
		c.note("the lifecycle rule %q has the unknown element %s; "+
			"make sure that it neither deletes nor archives the backups", rule.ID, rule.Unknown)
	case rule.DeletesNoncurrent:
		c.note("the lifecycle rule %q deletes noncurrent versions; "+
			"only their locks protect backups that somebody has overwritten or hidden", rule.ID)
	case len(rule.Transitions) > 0:
		c.note("the lifecycle rule %q moves objects to the class %s, where reading and early deletion may cost extra",
			rule.ID, rule.Transitions[0])
	}
}

// readableClasses are the storage classes of Amazon, Google and Scaleway whose objects can be read at
// once. Google's ARCHIVE is not among them, because that name means a real archive elsewhere.
var readableClasses = []string{
	"STANDARD", "STANDARD_IA", "ONEZONE_IA", "REDUCED_REDUNDANCY", "GLACIER_IR",
	"NEARLINE", "COLDLINE", "REGIONAL", "MULTI_REGIONAL",
}

// mayBeArchive reports whether objects of a storage class may have to be restored before they can be
// read. The administrators of Ceph and MinIO can give such a class any name.
func (c *checker) mayBeArchive(ctx context.Context, class string) bool {
	class = strings.ToUpper(class)
	if class != "INTELLIGENT_TIERING" {
		return !slices.Contains(readableClasses, class)
	}

	archives, err := c.client.HasArchiveTiers(ctx)
	if err != nil {
		c.note("the archive tiers of INTELLIGENT_TIERING can't be read; make sure that they are off, " +
			"or allow s3:GetIntelligentTieringConfiguration")
	}

	return archives
}
