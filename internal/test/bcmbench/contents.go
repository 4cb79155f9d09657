package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
)

// contentKind is data whose bytes have their own cost, with the goals for the CPU time beside restic.
type contentKind struct {
	name            string
	write           func(t *tree, size int) error
	first, repeated float64 // repeated is 0 if only the first backup counts
}

var contentKinds = []contentKind{
	{name: "video", write: writeVideo, first: 0.55},
	{
		name:     "image",
		write:    writeDisk,
		first:    0.5,
		repeated: 0.45,
	},
	{name: "small files", write: writeSmallFiles, first: 0.6},
}

// measureContents compares what a byte costs bcm and restic.
func (b *bench) measureContents(ctx context.Context) error {
	for _, kind := range contentKinds {
		if err := b.measureContent(ctx, kind); err != nil {
			return fmt.Errorf("%s: %w", kind.name, err)
		}
	}

	return nil
}

func (b *bench) measureContent(ctx context.Context, kind contentKind) error {
	t, contenders, err := b.startOnDisk(ctx, 0, 0, "restic")
	if err != nil {
		return err
	}
	if err := errors.Join(os.Mkdir(t.dir, 0o700), kind.write(t, b.imageMiB*mib)); err != nil {
		return err
	}

	steps := []*step{{name: kind.name, run: backUp, cpuGoal: kind.first}}
	if kind.repeated > 0 {
		changed := &step{name: kind.name + " after a small change", run: backUp, cpuGoal: kind.repeated}
		changed.prepare = t.modifyFiles
		steps = append(steps, changed)
	}

	return errors.Join(b.runSteps(ctx, steps, contenders), b.addAgentMemory(contenders))
}

func writeVideo(t *tree, size int) error { return t.add("film.mp4", t.randomBytes(size)) }

// writeDisk writes a disk with text, packed files and unused space, in extents of up to a MiB.
func writeDisk(t *tree, size int) error {
	const blockSize = 4096

	zeros := func(size int) []byte { return make([]byte, size) }
	kinds := []func(int) []byte{t.randomText, t.randomText, t.randomText, t.randomBytes, zeros}

	var data []byte
	for len(data) < size {
		extent := kinds[t.rand.IntN(len(kinds))]
		data = append(data, extent(blockSize*(1+t.rand.IntN(mib/blockSize)))...)
	}

	return t.add("disk.raw", data[:size])
}

// writeSmallFiles writes texts of about 10 KiB, a fifth of the size in all.
func writeSmallFiles(t *tree, size int) error {
	const usualSize = 10 << 10

	sizes := rand.New(rand.NewPCG(3, 4))
	for i := range size / 5 / usualSize {
		name := filepath.Join(fmt.Sprint("package-", i/20), fmt.Sprint("source-", i))
		if err := t.add(name, t.randomText(1+int(sizes.ExpFloat64()*usualSize))); err != nil {
			return err
		}
	}

	return nil
}
