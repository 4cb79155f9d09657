package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"bcm/fsm"
	"bcm/internal/test/bcmbench/process"
	"bcm/internal/test/bcmbench/rival"
	"bcm/internal/test/bcmbench/throttle"
	"bcm/internal/test/testenv/s3server"
)

// The connection to another site.
const (
	farRate  = 50 // MiB per second
	farDelay = 40 * time.Millisecond
)

// farSite has the repositories of bcm and restic behind equal throttles.
type farSite struct {
	*throttledGrid
	bench  *bench
	tree   *tree
	bcm    *bcmContender
	restic *rival.Restic // nil if it is missing
}

// farPart returns a part for an image or small files, on a disk or in a bucket.
func farPart(isImage, inBucket bool) func(*bench, context.Context) error {
	return func(b *bench, ctx context.Context) error {
		s, err := b.newFarSite(ctx, isImage)
		if err != nil {
			return err
		}

		start := s.startDisks
		if inBucket {
			start = s.startBuckets
		}
		for _, step := range []func(context.Context) error{start, s.makeHistory, s.measureReads, s.measureCopies} {
			if err := step(ctx); err != nil {
				return err
			}
		}

		return nil
	}
}

func (b *bench) newFarSite(ctx context.Context, isImage bool) (*farSite, error) {
	t, treeErr := b.newFarTree(isImage)
	g, err := b.startThrottledGrid(ctx, 1, 0)
	if err := cmp.Or(treeErr, err); err != nil {
		return nil, err
	}

	s := &farSite{throttledGrid: g, bench: b, tree: t}
	s.bcm = &bcmContender{grid: g.backupGrid, folder: t.dir}
	if binary := b.findRival(ctx, "restic"); binary != "" {
		s.restic = &rival.Restic{Setup: rival.Setup{Binary: binary, Tree: t.dir, Dir: t.dir + "-restic"}}
	}

	return s, nil
}

// newFarTree returns random data: one image, or files of about 16 KiB in folders of a hundred.
func (b *bench) newFarTree(isImage bool) (*tree, error) {
	dir, err := b.tempDir("")
	if err != nil {
		return nil, err
	}

	t := &tree{dir: dir + "/tree", rand: rand.New(rand.NewPCG(1, 2))}
	if isImage {
		t.files, t.bytes = []string{t.dir + "/disk.img"}, int64(b.imageMiB)*mebibyte
		return t, cmp.Or(os.Mkdir(t.dir, 0o700), writeImage(t.files[0], t.bytes))
	}

	for i := 0; i < b.files && err == nil; i++ {
		path, data := fmt.Sprintf("%s/%d/%d/%d", t.dir, i/1000, i/100, i), t.randomBytes(1+t.rand.IntN(32<<10))
		t.files, t.bytes = append(t.files, path), t.bytes+int64(len(data))
		err = cmp.Or(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, data, 0o600))
	}

	return t, err
}

func (s *farSite) isImage() bool { return len(s.tree.files) == 1 }

func (s *farSite) addThrottle(ctx context.Context, server string) (address string, err error) {
	l, err := throttle.Start(ctx, server)
	if err != nil {
		return "", err
	}

	s.throttles = append(s.throttles, l)
	return l.Address, nil
}

// startDisks starts a storage, and rclone's REST server for restic.
func (s *farSite) startDisks(ctx context.Context) error {
	rclone, err := exec.LookPath("rclone")
	if err != nil {
		s.bench.note("SKIPPED the comparison with restic: %v", err)
		s.restic = nil
	}

	address, err := process.ReserveAddress(ctx)
	err = cmp.Or(err, s.grow(ctx, 1))
	if err != nil || s.restic == nil {
		return err
	}

	server, err := process.Launch(filepath.Dir(s.tree.dir), rclone, "serve", "restic", "--addr", address,
		s.tree.dir+"-rest")
	if err != nil {
		return err
	}

	s.bench.atEnd(server.Stop)
	s.restic.Server, err = s.addThrottle(ctx, address)
	return cmp.Or(err, server.AwaitReady(ctx, func() error { return s.restic.Reset(ctx, -1) }))
}

// startBuckets puts the throttle in front of MinIO. The storage is near.
func (s *farSite) startBuckets(ctx context.Context) error {
	server, err := s.bench.startMinIO()
	if err != nil {
		return err
	}

	own, ownErr := server.CreateBucket(ctx, s3server.Locking)
	other, otherErr := server.CreateBucket(ctx, s3server.Locking)
	address, err := s.addThrottle(ctx, strings.TrimPrefix(own.Endpoint, "https://"))
	if err := cmp.Or(ownErr, otherErr, err); err != nil {
		return err
	}

	own.Endpoint, other.Endpoint = "https://"+address, "https://"+address
	if s.restic != nil {
		s.restic.Bucket = &other
	}
	return s.AddNode(ctx, "bucket", fsm.RoleStorage, own.YAML("lock: compliance"))
}

func (s *farSite) contenders() []contender {
	if s.restic == nil {
		return []contender{s.bcm}
	}
	return []contender{s.bcm, s.restic}
}

func (s *farSite) makeHistory(ctx context.Context) (err error) {
	repositories := 0
	err = s.compare("first backup", s.bench.rounds, func(c contender) (rival.Cost, error) {
		repositories++
		if err := c.Reset(ctx, repositories); err != nil {
			return rival.Cost{}, err
		}
		return c.Backup(ctx)
	})

	s.limit(0, 0)
	for i := 1; i < s.bench.history && err == nil; i++ {
		if s.isImage() {
			err = scatter(s.tree.files[0], s.tree.bytes, 5)
		} else {
			err = s.tree.modifyFiles()
		}

		for _, c := range s.contenders() {
			_, failure := c.Backup(ctx)
			err = cmp.Or(err, failure)
		}
	}

	return err
}

func (s *farSite) measureReads(ctx context.Context) error {
	rounds := s.bench.rounds
	err := cmp.Or(
		s.compare("restore", rounds, func(c contender) (rival.Cost, error) { return restoreAndCheck(ctx, c, s.tree) }),
		s.compare("verify", rounds, func(c contender) (rival.Cost, error) { return c.Verify(ctx) }),
		s.compare("download", rounds, func(c contender) (rival.Cost, error) { return s.download(ctx, c) }))

	memory, failure := s.Nodes[0].PeakResident()
	s.bench.add("memory of the agent", "MiB", memory)
	return cmp.Or(err, failure)
}

// download reads the image, or an archive of all files. restic would take a quarter of an hour for that archive, so
// its time is extrapolated from the first folder.
func (s *farSite) download(ctx context.Context, c contender) (cost rival.Cost, err error) {
	began, files := time.Now(), "/v1/backups/"+s.bcm.latest.ID+"/files/"
	switch {
	case c == s.bcm && s.isImage():
		err = s.Managers[0].Stream(ctx, files+"content", url.Values{"path": s.tree.files}, io.Discard)
	case c == s.bcm:
		err = s.Managers[0].Stream(ctx, files+"archive", url.Values{"path": {"/"}}, io.Discard)
	case s.isImage():
		return s.restic.Dump(ctx, s.tree.files[0])
	default:
		cost, err = s.restic.Dump(ctx, s.tree.dir+"/0/0")
		return rival.Cost{Wall: cost.Wall * time.Duration(max(len(s.tree.files)/100, 1))}, err
	}

	return rival.Cost{Wall: time.Since(began)}, err
}

// compare measures an operation of both programs in turns.
func (s *farSite) compare(name string, rounds int, do func(contender) (rival.Cost, error)) error {
	s.limit(farRate, farDelay)

	var seconds, bytes [2][]float64
	for range rounds {
		for i, c := range s.contenders() {
			before := s.sent()
			cost, err := do(c)
			if err != nil {
				return err
			}
			seconds[i], bytes[i] = append(seconds[i], cost.Wall.Seconds()), append(bytes[i], s.sent()-before)
		}
	}

	s.addTime(name, seconds[0])
	s.bench.add("  bytes fetched / size", "times", scaled(bytes[0], 1/float64(s.tree.bytes))...)
	if s.restic != nil {
		s.bench.addRatio("  time, bcm / restic", seconds[0], seconds[1])
	}
	return nil
}

func (s *farSite) addTime(name string, seconds []float64) {
	s.bench.add(name, "s", seconds...)
	if s.isImage() {
		share := func(took float64) float64 { return 100 * float64(s.tree.bytes) / took / (farRate * mebibyte) }
		s.bench.add("  share of the link", "%", column(seconds, share)...)
	}
}

// measureCopies gives the image a copy on a new storage in each round. The time is scaled to the size of the
// image, since the copy has the history too.
func (s *farSite) measureCopies(ctx context.Context) error {
	if !s.isImage() {
		return nil
	}

	client := fmt.Sprint("client-", s.clients)
	seconds, err := s.bench.repeat(func() (time.Duration, error) {
		name := fmt.Sprint("near-", len(s.Nodes))
		if err := s.AddNode(ctx, name, fsm.RoleStorage, ""); err != nil {
			return 0, err
		}

		began, before := time.Now(), s.sent()
		err := s.setCopies(ctx, client, 2)
		took := time.Duration(float64(time.Since(began)) * float64(s.tree.bytes) / (s.sent() - before))
		return took, cmp.Or(err, s.setCopies(ctx, client, 1),
			s.Call(ctx, http.MethodPatch, "/v1/nodes/"+name, fields{"mode": "maintenance"}, nil))
	})
	if err == nil {
		s.addTime("copy", seconds)
	}
	return err
}
