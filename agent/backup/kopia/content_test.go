package kopia

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/compression"
	"github.com/kopia/kopia/repo/object"

	"bcm/agent/backup/kopia/tree"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
	"bcm/internal/test/testenv"
)

// Contents are read as kopia stored them, in all formats that a repository may have.
func TestReadContents(t *testing.T) {
	t.Parallel()

	for _, algorithm := range []string{encryptionAlgorithm, "CHACHA20-POLY1305-HMAC-SHA256"} {
		t.Run(algorithm, func(t *testing.T) {
			t.Parallel()

			random := rand.NewChaCha8([32]byte{7})
			w := newTestEnvOn(t, storagetest.Start(t, disk.Options{MinAge: time.Nanosecond}), Options{})
			data, err := newTemplate(algorithm)
			if err != nil {
				t.Fatal(err)
			}

			w.create(data)
			err = w.engine.withRepository(
				t.Context(),
				w.repo,
				modeWritable,
				func(ctx context.Context, h *handle) error {
					for _, by := range []compression.Name{
						"", "zstd-fastest", "zstd-better-compression", "s2-default", "gzip",
					} {
						for _, size := range contentSizes(algorithm, by) {
							text := make([]byte, size)
							if _, err := random.Read(text[:size/2]); err != nil { // the other half can be compressed
								return err
							}
							if err := readBack(ctx, h.rep, by, text); err != nil {
								return fmt.Errorf("%d bytes, compressed by %q: %w", size, by, err)
							}
						}
					}

					return nil
				},
			)
			if err != nil {
				t.Error(err)
			}
		})
	}
}

// contentSizes returns the sizes to test. The default run has the largest ones only with the cipher
// and the compression of new repositories.
func contentSizes(algorithm string, by compression.Name) []int {
	sizes := []int{1, 100, tree.LargeFileSize - 1, tree.LargeFileSize}

	usual := algorithm == encryptionAlgorithm && by == "zstd-fastest"
	if testenv.Size(usual, true) {
		return append(sizes, tree.MaxChunkSize+1, 3*tree.MaxChunkSize)
	}

	return sizes
}

// readBack stores an object and compares what is read in each way.
func readBack(ctx context.Context, rep repo.DirectRepository, by compression.Name, text []byte) error {
	var id object.ID
	err := repo.DirectWriteSession(
		ctx,
		rep,
		repo.WriteSessionOptions{},
		func(ctx context.Context, to repo.DirectRepositoryWriter) error {
			w := to.NewObjectWriter(ctx, object.WriterOptions{Compressor: by})
			_, err := w.Write(text)
			if err == nil {
				id, err = w.Result()
			}

			return errors.Join(err, w.Close())
		},
	)
	if err != nil {
		return err
	}

	from := tree.NewFileReader(ctx, rep)
	defer from.Close()

	for range 2 { // the second time in used memory
		for _, copied := range []bool{false, true} {
			r := from.Open(ctx, id)

			var all bytes.Buffer
			if copied {
				_, err = io.Copy(&all, r)
			} else {
				_, err = all.ReadFrom(r)
			}

			if err := errors.Join(err, r.Close()); err != nil {
				return err
			}
			if !bytes.Equal(all.Bytes(), text) {
				return fmt.Errorf("the %d bytes read are others", all.Len())
			}
		}
	}

	return nil
}
