package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"

	"bcm/internal/test/bcmbench/rival"
)

const mib = 1 << 20

// changingFile is a file that changes in a few places.
type changingFile struct {
	name   string
	create func(r *rand.Rand, size int) []byte
	change func(r *rand.Rand, data []byte) []byte
}

var changingFiles = []changingFile{
	{"shop.sql", newDump, changeRow},
	{"disk.raw", newImage, changeBlocks},
	{"disk.other", newImage, changeBlocks}, // its name doesn't say what it is
}

func newDump(r *rand.Rand, size int) (data []byte) {
	for row := 0; len(data) < size; row++ {
		data = fmt.Appendf(data, "%d\t%d\t2026-%02d-%02d\t%x\tshipped to the customer's usual address\n",
			row, r.IntN(100_000), 1+r.IntN(12), 1+r.IntN(28), r.Uint64())
	}

	return data
}

func changeRow(r *rand.Rand, data []byte) []byte {
	at := r.IntN(len(data) / 2)
	return append(data[:at:at], bytes.Replace(data[at:], []byte("shipped"), []byte("returned, not"), 1)...)
}

func newImage(r *rand.Rand, size int) []byte {
	data := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{byte(r.Uint32())}).Read(data) // it never fails

	return data
}

func changeBlocks(r *rand.Rand, data []byte) []byte {
	const blocks, blockSize = 5, 4096
	for range blocks {
		copy(data[r.IntN(len(data)/blockSize)*blockSize:], newImage(r, blockSize))
	}

	return data
}

// measureDumps compares what bcm and restic store after small changes in a dump and in disk images.
func (b *bench) measureDumps(ctx context.Context) error {
	g, err := b.startBackupGrid(ctx, 1, 1)
	if err != nil {
		return err
	}

	binary := b.findRival(ctx, "restic")
	for _, file := range changingFiles {
		var seconds, own, others []float64
		for round := range b.rounds {
			got, err := b.changeFile(ctx, g, binary, file, round)
			if err != nil {
				return err
			}

			seconds = append(seconds, got.first.Wall.Seconds())
			own, others = append(own, float64(got.own)/mib), append(others, float64(got.restic)/mib)
		}

		b.add(file.name+", first backup", "s", seconds...)
		b.add("  stored after the change", "MiB", own...)
		if binary != "" {
			b.add("  the same in restic", "MiB", others...)
		}
	}

	return nil
}

// changeCost is the cost of bcm's first backup, and the bytes that the second ones have added.
type changeCost struct {
	first       rival.Cost
	own, restic int64
}

// changeFile backs a file up before and after its change. binary is that of restic, or empty.
func (b *bench) changeFile(
	ctx context.Context, g *backupGrid, binary string, file changingFile, round int,
) (cost changeCost, err error) {
	dir, err := b.tempDir("")
	if err != nil {
		return cost, err
	}

	folder := filepath.Join(dir, "source")
	own := b.newContender(g, folder)
	restic := &rival.Restic{Setup: rival.Setup{Binary: binary, Tree: folder, Dir: filepath.Join(dir, "restic")}}

	err = errors.Join(os.Mkdir(folder, 0o700), own.Reset(ctx, round))
	if binary != "" {
		err = errors.Join(err, restic.Reset(ctx, round))
	}

	// backUp returns bcm's cost, and the size of restic's repository.
	backUp := func(data []byte) (cost rival.Cost, size int64, err error) {
		if err := os.WriteFile(filepath.Join(folder, file.name), data, 0o600); err != nil {
			return cost, 0, err
		}

		cost, err = own.Backup(ctx)
		if err != nil || binary == "" {
			return cost, 0, err
		}
		if _, err := restic.Backup(ctx); err != nil {
			return cost, 0, err
		}

		size, err = sizeOfFiles(filepath.Join(restic.Dir, "repository"))
		return cost, size, err
	}

	r := rand.New(rand.NewPCG(uint64(round), 0))
	data := file.create(r, min(b.mib, 74)*mib)
	first, before, firstErr := backUp(data)
	_, after, secondErr := backUp(file.change(r, data))

	return changeCost{first, own.latest.Stats.NewBytes, after - before}, errors.Join(err, firstErr, secondErr)
}

func sizeOfFiles(dir string) (size int64, err error) {
	err = filepath.WalkDir(dir, func(_ string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}

		info, err := e.Info()
		if err == nil {
			size += info.Size()
		}

		return err
	})

	return size, err
}
