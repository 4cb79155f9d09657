package main

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
)

// tree is a set of files to back up. Half of the bytes are in small files and half in large
// ones. Of both, half is random data, a third is text, and a sixth are duplicates. Equal sizes
// produce equal trees.
type tree struct {
	dir   string
	files []string
	bytes int64
	rand  *rand.Rand
	words []string
}

const (
	largeFileSize   = 16 << 20
	topLevelFolders = 16
	filesPerFolder  = 200
)

// generateTree creates files with the given total size in a new directory.
func generateTree(dir string, files int, size int64) (*tree, error) {
	t := &tree{dir: dir, rand: rand.New(rand.NewPCG(1, 2))}
	for range 1024 {
		t.words = append(t.words, fmt.Sprintf("%0*x ", 2+t.rand.IntN(9), t.rand.Uint64()&0xffff))
	}

	large := int(size / 2 / largeFileSize)
	small := max(int(size/2)/max(files-large, 1), 2)
	for i := range files {
		n := small/2 + t.rand.IntN(small)
		if i < large {
			n = largeFileSize
		}

		// The number of top-level folders doesn't depend on the number of files.
		name := filepath.Join(fmt.Sprintf("part-%02d", i%topLevelFolders),
			fmt.Sprintf("d%04d", i/topLevelFolders/filesPerFolder), fmt.Sprintf("f%06d", i))
		data, err := t.content(i, n)
		if err != nil {
			return nil, err
		}
		if err := t.add(name, data); err != nil {
			return nil, err
		}
	}

	return t, nil
}

// add writes a file, and the folders above it.
func (t *tree) add(name string, data []byte) error {
	path := filepath.Join(t.dir, name)
	t.files = append(t.files, path)
	t.bytes += int64(len(data))

	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}

	return os.WriteFile(path, data, 0o600)
}

// content returns the content of file i.
func (t *tree) content(i, size int) ([]byte, error) {
	switch {
	case i%6 == 5: // duplicate of an earlier file of about the same size
		return os.ReadFile(t.files[i-3])
	case i%3 == 1:
		return t.randomText(size), nil
	}

	return t.randomBytes(size), nil
}

func (t *tree) randomBytes(size int) []byte {
	data := make([]byte, size+8)
	for at := 0; at < size; at += 8 {
		v := t.rand.Uint64()
		for k := range 8 {
			data[at+k] = byte(v >> (8 * k))
		}
	}

	return data[:size]
}

func (t *tree) randomText(size int) []byte {
	data := make([]byte, 0, size+64)
	for len(data) < size {
		for v, k := t.rand.Uint64(), 0; k < 6; k++ {
			data = append(data, t.words[v&1023]...)
			v >>= 10
		}
	}

	return data[:size]
}

// modifyFiles overwrites part of one percent of the files; small files are replaced completely.
func (t *tree) modifyFiles() error {
	for range max(len(t.files)/100, 1) {
		path := t.files[t.rand.IntN(len(t.files))]
		f, err := os.OpenFile(path, os.O_WRONLY, 0)
		if err != nil {
			return err
		}

		info, err := f.Stat()
		if err == nil {
			size := min(int(info.Size()), 64<<10)
			_, err = f.WriteAt(t.randomBytes(size), (info.Size()-int64(size))/2)
		}

		if err := errors.Join(err, f.Close()); err != nil {
			return err
		}
	}

	return nil
}

// checkRestored checks that a directory has the same files as the tree.
func (t *tree) checkRestored(dir string) error {
	files := 0
	err := filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			files++
		}
		return err
	})
	if err != nil {
		return err
	}
	if files != len(t.files) {
		return fmt.Errorf("%d files were restored, want %d", files, len(t.files))
	}

	for _, path := range t.files {
		rel, err := filepath.Rel(t.dir, path)
		if err != nil {
			return err
		}

		want, err := os.ReadFile(path)
		if err != nil {
			return err
		}

		got, err := os.ReadFile(filepath.Join(dir, rel))
		if err != nil {
			return err
		}
		if !bytes.Equal(want, got) {
			return fmt.Errorf("%s was restored with different content", rel)
		}
	}

	return nil
}
