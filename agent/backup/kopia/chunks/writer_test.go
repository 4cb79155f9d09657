package chunks_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"path/filepath"
	"testing"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/blob/filesystem"
	"github.com/kopia/kopia/repo/object"

	"bcm/agent/backup/kopia/chunks"
	"bcm/internal/test/testenv"
)

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newRepository(t testing.TB) repo.DirectRepositoryWriter {
	t.Helper()

	ctx, config := t.Context(), filepath.Join(t.TempDir(), "config")
	storage, err := filesystem.New(ctx, &filesystem.Options{Path: t.TempDir()}, true)
	check(t, err)
	check(t, repo.Initialize(ctx, storage, nil, "password"))
	check(t, repo.Connect(ctx, config, storage, "password", nil))

	opened, err := repo.Open(ctx, config, "password", nil)
	check(t, err)
	t.Cleanup(func() { check(t, opened.Close(context.WithoutCancel(ctx))) })

	_, w, err := opened.(repo.DirectRepository).NewDirectWriter(ctx, repo.WriteSessionOptions{})
	check(t, err)

	return w
}

// mixedData has stretches of noise, zeros, text and a short period. The last three may never give a cut.
func mixedData(r *rand.Rand, size int) []byte {
	var data []byte
	for len(data) < size {
		stretch := make([]byte, 1+r.IntN(size))
		switch r.IntN(5) {
		case 0:
		case 1:
			for text := stretch[:0]; len(text) < len(stretch)-40; {
				text = fmt.Appendf(text, "row %d has %d\n", r.IntN(1e6), r.IntN(99))
			}
		case 2:
			copy(stretch, bytes.Repeat([]byte("period"), len(stretch)/6))
		default:
			_, _ = rand.NewChaCha8([32]byte{byte(r.Uint32()), byte(r.Uint32())}).Read(stretch) // it never fails
		}

		data = append(data, stretch...)
	}

	return data[:size]
}

// write returns the IDs of a checkpoint after each piece, if there are few, and then that of the whole.
func write(t testing.TB, w object.Writer, pieces [][]byte) (ids []object.ID) {
	t.Helper()
	defer w.Close()

	for _, piece := range pieces {
		_, err := w.Write(piece)
		check(t, err)

		if len(pieces) < 20 {
			id, err := w.Checkpoint()
			check(t, err)
			ids = append(ids, id)
		}
	}

	id, err := w.Result()
	check(t, err)

	return append(ids, id)
}

// An ID is a hash of all cuts and of the bytes between them.
func TestSameIDsAsKopia(t *testing.T) {
	w := newRepository(t)

	for seed := range testenv.Seeds(24, 300) {
		r := rand.New(rand.NewPCG(seed, 0))
		options := object.WriterOptions{Compressor: "zstd-fastest", MetadataCompressor: "zstd-fastest",
			AsyncWrites: r.IntN(2)}
		average := 4 << 20
		if seed%6 != 0 {
			options.Splitter, average = "DYNAMIC-256K-BUZHASH", 256<<10
		}

		sizes := []int{0, 1, average/2 - 1, average / 2, 2 * average, 2*average + 1, 6 * average, r.IntN(8 * average)}
		data := mixedData(r, max(sizes[r.IntN(len(sizes))], sizes[r.IntN(len(sizes))]*int(seed%2)))

		var pieces [][]byte
		longest := []int{3, 70, 200, 128 << 10, 9 << 20}[r.IntN(5)] * (average >> 18)
		for rest := data; len(rest) > 0; {
			n := min(r.IntN(longest), len(rest))
			pieces, rest = append(pieces, rest[:n]), rest[n:]
		}

		got := write(t, chunks.Wrap(w).NewObjectWriter(t.Context(), options), pieces)
		reader, err := w.OpenObject(t.Context(), got[len(got)-1])
		check(t, err)

		stored, err := io.ReadAll(reader)
		if err != nil || !bytes.Equal(stored, data) {
			t.Errorf("seed %d: got %d other bytes, want the %d that were written: %v", seed, len(stored), len(data),
				err)
		}
		if want := write(t, w.NewObjectWriter(t.Context(), options), pieces); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("seed %d: got %v, want %v", seed, got, want)
		}
	}
}

// It stores the same data again, so that only cuts and hashes count.
func BenchmarkKnownData(b *testing.B) {
	w, data := newRepository(b), make([]byte, 32<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data) // it never fails

	options := object.WriterOptions{Compressor: "zstd-fastest", Splitter: "DYNAMIC-256K-BUZHASH"}
	for name, w := range map[string]repo.RepositoryWriter{"kopia": w, "own": chunks.Wrap(w)} {
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(len(data)))
			for b.Loop() {
				write(b, w.NewObjectWriter(b.Context(), options), [][]byte{data})
			}
		})
	}
}
