package sim

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"sync"
	"time"

	"bcm/fsm"
	"bcm/internal/backoff"
)

// Config sets the parameters of the simulation.
type Config struct {
	Seed             uint64
	Speed            int64         // bytes per second of one run
	Size             int64         // average size of a backup in bytes
	SizeSpread       float64       // how far sizes differ from the average, as a share from 0 to 1
	FileSize         int64         // average size of a file in bytes
	FailureRate      float64       // share of attempts that fail, 0 to 1
	WarningRate      float64       // share of backups with a warning, 0 to 1
	ProgressInterval time.Duration // interval of progress reports
	Capacity         int64         // of a storage, in bytes
}

// DefaultConfig returns the parameters of small backups on a network of average speed.
func DefaultConfig() Config {
	return Config{
		Seed:             1,
		Speed:            100 << 20,
		Size:             500 << 20,
		SizeSpread:       0.5,
		FileSize:         100 << 10,
		FailureRate:      0.01,
		WarningRate:      0.03,
		ProgressInterval: 500 * time.Millisecond,
		Capacity:         10 << 40,
	}
}

// Validate returns an error that says what is wrong with the configuration.
func (c Config) Validate() error {
	if c.Speed <= 0 || c.Size <= 0 || c.FileSize <= 0 || c.ProgressInterval <= 0 || c.Capacity <= 0 {
		return errors.New("the simulation's speed, sizes, step and capacity must be greater than 0")
	}

	for _, share := range []float64{c.FailureRate, c.WarningRate, c.SizeSpread} {
		if !(share >= 0 && share <= 1) {
			return errors.New("the simulation's shares of failures and warnings and its spread must be between 0 and 1")
		}
	}

	return nil
}

// Backup simulates the roles that make backups: backup-manager and backup-client.
type Backup struct {
	role string
	cfg  Config
}

// NewBackup returns a simulation of the role.
func NewBackup(role string, cfg Config) *Backup { return &Backup{role, cfg} }

// Name returns the role's name.
func (b *Backup) Name() string { return b.role }

// errSimulated is the error of a simulated failure.
var errSimulated = errors.New("simulated failure")

// Do simulates an order. It takes as long as moving the data would.
func (b *Backup) Do(ctx context.Context, o fsm.Order, progress func(fsm.Progress)) (fsm.Outcome, error) {
	if err := checkOrder(o); err != nil {
		return fsm.Outcome{}, err
	}

	random := b.randomFor(o)
	bytes, phase := b.workload(o, random)
	total := fsm.Progress{TotalBytes: bytes, TotalFiles: 1 + bytes/b.cfg.FileSize}
	end := bytes

	fails := random.Float64() < b.cfg.FailureRate
	if fails {
		end = random.Int64N(bytes)
	}
	if err := b.simulateTransfer(ctx, phase, end, total, progress); err != nil {
		return fsm.Outcome{}, err
	}

	out := fsm.Outcome{Stats: fsm.Stats{Files: total.TotalFiles, Bytes: bytes}}
	if fails {
		out.Stats.Files = total.TotalFiles * end / bytes
		out.Stats.Bytes = end
		return out, fmt.Errorf("%w after %d of %d bytes", errSimulated, end, bytes)
	}

	if o.Kind == fsm.BackupOrder {
		out.Snapshot = fmt.Sprintf("sim-%016x", random.Uint64())
		out.Proved = true
		out.Stats.NewBytes = bytes / 20
		out.Stats.NewFiles = 1 + total.TotalFiles/20
		if random.Float64() < b.cfg.WarningRate {
			out.Warnings = []string{"/srv/data/locked.db: permission denied (simulated)"}
			out.Stats.Warnings = 1
		}
	}

	return out, nil
}

func checkOrder(o fsm.Order) error {
	switch {
	case o.Repository == nil || len(o.Repository.Storages) == 0:
		return errors.New("the order names no storage")
	case o.Kind == fsm.BackupOrder && o.Source == nil:
		return errors.New("the order names no source")
	case o.Kind == fsm.RestoreOrder && o.Restore == nil:
		return errors.New("the order does not say what to restore")
	case (o.Kind == fsm.RestoreOrder || o.Kind == fsm.ForgetOrder) && o.Snapshot == "":
		return errors.New("the order names no snapshot")
	}

	switch o.Kind {
	case fsm.BackupOrder, fsm.RestoreOrder, fsm.VerifyOrder, fsm.ForgetOrder, fsm.PruneOrder, fsm.DrillOrder:
		return nil
	}

	return fmt.Errorf("an order of unknown kind %q", o.Kind)
}

// workload returns the number of bytes to process and the name of the phase.
func (b *Backup) workload(o fsm.Order, random *rand.Rand) (int64, string) {
	bytes := max(b.cfg.Size+int64(b.cfg.SizeSpread*float64(b.cfg.Size)*(2*random.Float64()-1)), 1)
	switch o.Kind {
	case fsm.RestoreOrder:
		return bytes, "restore"
	case fsm.VerifyOrder:
		return max(bytes*int64(o.Percent)/100, 1), "verify"
	case fsm.ForgetOrder:
		return 1, "forget"
	case fsm.PruneOrder:
		return 1, "prune"
	}

	return bytes, "upload"
}

// simulateTransfer waits for as long as moving the data would take, and reports progress.
func (b *Backup) simulateTransfer(
	ctx context.Context,
	phase string,
	end int64,
	p fsm.Progress,
	progress func(fsm.Progress),
) error {
	took := time.Duration(float64(end) / float64(b.cfg.Speed) * float64(time.Second))
	begin := time.Now()
	p.Phase = phase
	for ctx.Err() == nil {
		passed := time.Since(begin)
		p.Bytes = min(int64(passed.Seconds()*float64(b.cfg.Speed)), end)
		if passed >= took {
			p.Bytes = end
		}

		p.Files = p.TotalFiles * p.Bytes / p.TotalBytes
		p.Uploaded = p.Bytes / 20
		progress(p)

		if p.Bytes >= end {
			return nil
		}

		_ = backoff.Sleep(ctx, min(b.cfg.ProgressInterval, took-passed)) // the loop checks ctx
	}

	return ctx.Err()
}

// randomFor returns a random generator seeded by the attempt.
func (b *Backup) randomFor(o fsm.Order) *rand.Rand {
	h := fnv.New64a()
	_, _ = fmt.Fprintf(h, "%s/%d", o.ID, o.Attempt) // a hash never returns an error
	return rand.New(rand.NewPCG(b.cfg.Seed, h.Sum64()))
}

// Storage simulates the role backup-storage. It fills up while peers may write.
type Storage struct {
	cfg Config

	mu        sync.Mutex
	used      int64
	writers   int
	updatedAt time.Time
}

// NewStorage returns a simulated storage.
func NewStorage(cfg Config) *Storage { return &Storage{cfg: cfg, updatedAt: time.Now()} }

// Name returns the role's name.
func (s *Storage) Name() string { return fsm.RoleStorage }

// Do simulates copies and scrubs, which succeed at once.
func (s *Storage) Do(_ context.Context, o fsm.Order, _ func(fsm.Progress)) (fsm.Outcome, error) {
	if o.Kind != fsm.CopyOrder && o.Kind != fsm.ScrubOrder {
		return fsm.Outcome{}, fmt.Errorf("a storage cannot do an order of the kind %q", o.Kind)
	}
	return fsm.Outcome{Copy: &fsm.CopyReport{Blobs: 1, Bytes: s.cfg.Size}}, nil
}

// Keep stores the grants. Each peer that may write counts as one running backup.
func (s *Storage) Keep(o fsm.Order, _ fsm.Fence) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.grow(time.Now())
	s.writers = 0
	for _, g := range o.Grants {
		for _, p := range g.May {
			if p == fsm.MayWrite {
				s.writers++
			}
		}
	}
}

// grow adds what was written since the last call. 5 % of the data backed up is new.
func (s *Storage) grow(now time.Time) {
	passed := now.Sub(s.updatedAt).Seconds()
	s.used = min(s.used+int64(float64(s.writers)*passed*float64(s.cfg.Speed)/20), s.cfg.Capacity)
	s.updatedAt = now
}

// Usage returns the simulated capacity.
func (s *Storage) Usage() fsm.Capacity {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.grow(time.Now())

	return fsm.Capacity{
		Total: s.cfg.Capacity,
		Used:  s.used,
		Free:  s.cfg.Capacity - s.used,
	}
}
