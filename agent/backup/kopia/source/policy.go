package source

import (
	"math"

	"github.com/kopia/kopia/snapshot/policy"
)

// compression is the fastest algorithm that still saves enough space.
const compression = "zstd-fastest"

// Policy returns the policy for reading a source: everything that kopia sees is compressed and
// stored, and unreadable files are skipped. It keeps all snapshots.
func Policy() *policy.Policy {
	yes := policy.OptionalBool(true)
	no := policy.OptionalBool(false)

	p := *policy.DefaultPolicy
	p.FilesPolicy = policy.FilesPolicy{IgnoreCacheDirectories: &no}
	p.CompressionPolicy = policy.CompressionPolicy{CompressorName: compression}
	p.ErrorHandlingPolicy = policy.ErrorHandlingPolicy{
		IgnoreFileErrors:      &yes,
		IgnoreDirectoryErrors: &yes,
		IgnoreUnknownTypes:    &no,
	}

	p.RetentionPolicy = keepAll()
	p.Actions = policy.ActionsPolicy{}
	p.LoggingPolicy = policy.LoggingPolicy{}

	return &p
}

// Policies returns the policies with which kopia has to read a source.
func Policies() *policy.Tree {
	p := Policy()
	p.SplitterPolicy.Algorithm = fineSplitter // the only content that kopia stores itself is that of commands

	return policy.BuildTree(nil, p)
}

// keepAll returns a retention that keeps all snapshots.
func keepAll() policy.RetentionPolicy {
	all := policy.OptionalInt(math.MaxInt32)
	none := policy.OptionalInt(0)
	return policy.RetentionPolicy{
		KeepLatest:  &all,
		KeepHourly:  &none,
		KeepDaily:   &none,
		KeepWeekly:  &none,
		KeepMonthly: &none,
		KeepAnnual:  &none,
	}
}
