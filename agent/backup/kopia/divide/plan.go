package divide

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/fxamacker/cbor/v2"
	"github.com/kopia/kopia/repo"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/cut"
	"bcm/agent/backup/kopia/source"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
)

// This file decides whether a backup is divided, and cuts its source into the first parts. It also makes the
// proof with which readers check that they see the same source; see [source.IdentityProof].

// A backup is divided automatically if the last backup exceeded one of these thresholds. If the last
// backup was divided, half of a threshold is enough, so that the decision doesn't change every day.
const (
	autoDuration = time.Hour
	autoFiles    = 5_000_000
	autoBytes    = 1_000_000_000_000

	// A first backup reads every file, so it is divided earlier.
	autoFirstFiles = 100_000
	autoFirstBytes = 100_000_000_000
)

const (
	// maxRounds is the greatest number of parts for each reader when the source is first cut.
	maxRounds = 8
	// maxFirstParts leaves room for parts that repeat or continue others, and for huge files.
	maxFirstParts = fsm.MaxParts / 4
	// maxBaseSpecBytes leaves room in a spec for its range and its bases.
	maxBaseSpecBytes = fsm.MaxPartData - 6<<10
)

// Tuning has the thresholds of a divided backup. A zero field means its default.
type Tuning struct {
	// HugeFileBytes is the least size of a file that is read in ranges by several readers; default 1 GiB.
	HugeFileBytes int64
	// RangeBytes is the least size of a range of such a file; default 256 MiB. Each boundary between ranges
	// costs about 10 MiB of deduplication.
	RangeBytes int64
	// PartCost is the least work, in lookups of unchanged files, for which a reader gets one more
	// part; default 32,000. On a slow share, starting and ending a part costs a tenth of that.
	PartCost int64
	// SplitAfter is the least time for which readers are idle before a running part is split;
	// default 200 ms.
	SplitAfter time.Duration
}

// Previous describes the last complete snapshot of the source.
type Previous struct {
	Root    *tree.Entry
	Work    time.Duration // how long its nodes have read, added up
	Divided bool
}

// Config describes a backup to divide.
type Config struct {
	Tuning
	Division *backup.Division
	Source   *source.Source
	Repo     repo.RepositoryWriter
	Meter    *backup.Meter

	Began           time.Time
	CtimeResolution time.Duration

	Previous *Previous // nil for a first backup
	Full     bool      // unchanged files are read, too
	Repair   bool      // the storage has lost data

	OneFileSystem bool // the content of mounts is left out
	Throttled     bool // bandwidth is limited; parts aren't split, as a stopped one couldn't upload in time
}

// Plan decides whether to divide a backup, and cuts its source. It returns nil if the backup's own
// node reads everything. Either way, it explains its decision.
func Plan(ctx context.Context, cfg Config) *Coordinator {
	cfg.HugeFileBytes = cmp.Or(cfg.HugeFileBytes, 1<<30)
	cfg.RangeBytes = cmp.Or(cfg.RangeBytes, 256<<20)
	cfg.PartCost = cmp.Or(cfg.PartCost, 32_000)
	cfg.SplitAfter = cmp.Or(cfg.SplitAfter, 200*time.Millisecond)

	c := &Coordinator{
		Config:     cfg,
		files:      map[string]*hugeFile{},
		firstParts: map[string]int{},
		firstWave:  cfg.Division.Readers,
	}

	reason, divided := c.plan(ctx)
	if !divided {
		cfg.Division.Explain("The backup is not divided, because " + reason + ".")
		return nil
	}

	c.cutTime = time.Since(cfg.Began)
	cfg.Division.Explain("The backup is divided, because " + reason + ".")
	return c
}

// plan makes the first parts, unless the backup isn't divided.
func (c *Coordinator) plan(ctx context.Context) (reason string, divided bool) {
	if c.Source.IsCommand {
		return "the output of a command can't be divided", false
	}

	c.inspector = c.Source.Inspector()
	reason = fmt.Sprintf("%d readers are set", c.Division.Readers)
	if c.Division.Auto {
		if reason, divided = c.decideByHistory(); !divided {
			return reason, false
		}
	}

	c.spec = Spec{
		Version: version,
		Since:   c.Began.Add(-c.CtimeResolution).UnixNano(),
		Roots:   c.Source.ExcludeRoots(),
		Repair:  c.Repair,
		Latency: c.inspector.Latency(),
	}

	pieces, total := c.cutBySnapshot(ctx)
	bySnapshot := len(pieces) > 0
	if !bySnapshot {
		pieces, total = c.cutByListing(ctx)
	}

	if c.Division.Auto && c.Previous == nil {
		reason = fmt.Sprintf("a short listing of the source suggests %s", describe(total))
		if total.Files < autoFirstFiles && total.Bytes < autoFirstBytes {
			return reason + ", which one node reads soon enough", false
		}
	}

	if len(pieces) < 2 && total.Bytes < c.HugeFileBytes {
		return "the source has too few files to be cut into parts", false
	}

	spec, err := cbor.Marshal(c.spec)
	if err != nil || len(spec) > maxBaseSpecBytes {
		return "the source has too many paths to be divided; name a folder above them instead", false
	}

	c.Meter.SetTotal(total.Files, total.Bytes)
	c.mounts = c.inspector.Mounts()
	c.queuePieces(pieces, total, part{})
	for _, p := range c.queued {
		if bySnapshot {
			p.filesBefore = &p.Files
		}
	}

	return reason, true
}

// decideByHistory decides by the previous snapshot. A first backup is decided after its listing.
func (c *Coordinator) decideByHistory() (reason string, divided bool) {
	if c.Previous == nil {
		return "this is a first backup, and its source is not on a network file system", c.inspector.IsShared()
	}

	var size cut.Size
	size.Files, _, size.Bytes = c.Previous.Root.TreeSize()
	work := c.Previous.Work.Round(time.Second)
	reason = fmt.Sprintf("the last backup had %s and took %v of reading", describe(size), work)

	factor := int64(1)
	if c.Previous.Divided {
		factor = 2
	}

	if work*time.Duration(factor) > autoDuration || size.Files*factor > autoFiles || size.Bytes*factor > autoBytes {
		return reason, true
	}

	return reason + ", which is too little to divide", false
}

// describe returns a size for people.
func describe(s cut.Size) string {
	return fmt.Sprintf("%d files with %.1f GB", s.Files, float64(s.Bytes)/1e9)
}

// cutBySnapshot cuts the source by the sizes in the previous snapshot, and makes the proof. It
// returns no pieces if there is no such snapshot or it can't be read.
func (c *Coordinator) cutBySnapshot(ctx context.Context) ([]cut.Piece, cut.Size) {
	if c.Previous == nil {
		return nil, cut.Size{}
	}

	root := cut.OfSnapshot(ctx, c.Repo, c.Previous.Root, c.Full)
	pieces, err := cut.Divide(root, cut.Range{}, root.Cost, c.proportions(root.Cost))
	if err != nil || len(pieces) < 2 {
		return nil, cut.Size{}
	}

	n := c.proofSize(root.Files)
	candidates := cut.Newest(ctx, c.Repo, c.Previous.Root)
	candidates = candidates[:min(len(candidates), n)]
	for _, p := range pieces[1:min(len(pieces), 1+n)] {
		candidates = append(candidates, p.From)
	}

	// If the proof has only the top folder, the candidates are gone, and the source has little in common with
	// the snapshot.
	if c.spec.Proof, _ = c.inspector.Prove(candidates, n); len(c.spec.Proof.States) < 2 {
		return nil, cut.Size{}
	}

	return pieces, root.Size
}

// cutByListing cuts the source by a short listing, and makes the proof.
func (c *Coordinator) cutByListing(ctx context.Context) ([]cut.Piece, cut.Size) {
	survey := runSurvey(ctx, c.inspector, cut.Range{}, c.inspector.Lister())
	n := c.proofSize(survey.Tree(0, true).Files)

	var fileBytes int64
	c.spec.Proof, fileBytes = c.inspector.Prove(survey.Sample(2*n), n)

	root := survey.Tree(fileBytes, true)
	pieces, _ := cut.Divide(root, cut.Range{}, root.Cost, c.proportions(root.Cost)) // a tree in memory has no errors
	return pieces, root.Size
}

func runSurvey(
	ctx context.Context, inspector *source.Inspector, r cut.Range, list func(string, func(string, bool) bool),
) *cut.Survey {
	s := &cut.Survey{Range: r, List: list, Each: inspector.InParallel}
	s.Run(ctx)

	return s
}

// Estimate returns the size of a source according to a short listing.
func Estimate(ctx context.Context, inspector *source.Inspector) cut.Size {
	s := runSurvey(ctx, inspector, cut.Range{}, inspector.Lister())
	_, fileBytes := inspector.Prove(s.Sample(3*sizeSample), 0)
	return s.Tree(fileBytes, true).Size
}

// proofSize returns how many entries a proof has. Each part checks it twice, which must cost little
// compared with its files.
func (c *Coordinator) proofSize(files int64) int {
	const filesPerState = 200
	return int(min(max(files/int64(c.Division.Readers)/filesPerState, 4), 16))
}

// proportions returns the relative sizes of the first parts. If readers get several, the later ones are
// smaller, so that all readers end at about the same time.
func (c *Coordinator) proportions(cost int64) (sizes []int64) {
	readers := int64(c.Division.Readers)
	rounds := max(min(cost/readers/c.PartCost, maxRounds, maxFirstParts/readers), 1)

	for round := range rounds {
		sizes = append(sizes, slices.Repeat([]int64{rounds + 1 - round}, int(readers))...)
	}

	return sizes
}

// queuePieces makes a part of each piece, the largest first. The parts are copies of template.
func (c *Coordinator) queuePieces(pieces []cut.Piece, total cut.Size, template part) {
	slices.SortStableFunc(pieces, func(a, b cut.Piece) int { return cmp.Compare(b.Cost, a.Cost) })

	for _, piece := range pieces {
		p := template
		p.spec, p.canSplit = c.spec, len(pieces) > 1 && !c.Throttled
		p.spec.Range = piece.Range
		p.spec.HugeBytes = max(c.HugeFileBytes, total.Bytes/int64(4*c.Division.Readers))

		p.Name = piece.String()
		p.Files, p.Bytes = piece.Files, piece.Bytes
		c.queue(&p)
	}
}
