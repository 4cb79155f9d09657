package main

import (
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
)

const nasFileSize = 4096 // on average

// layout returns the folder of file i of n.
type layout func(i, n int) string

// evenFolders puts ten files into each folder, three levels deep.
func evenFolders(i, _ int) string {
	return fmt.Sprintf("p%03d/d%d/e%d", i/1000, i/100%10, i/10%10)
}

// unevenFolders puts 60 % of the files into one folder.
func unevenFolders(i, n int) string {
	if i >= n*4/10 {
		return "p000/large"
	}
	return evenFolders(i, n)
}

// nasTree is a folder of the file server with small files of random content.
type nasTree struct {
	path                  string // on the backup managers
	files, folders, bytes int64
}

// addTree creates a tree on the file server. Equal arguments produce equal trees.
func (s *nasSite) addTree(name string, files int, folderOf layout) (nasTree, error) {
	t := nasTree{path: filepath.Join(s.mountPoint(), name), files: int64(files)}
	content := rand.NewChaCha8([32]byte{})
	sizes := rand.New(content)

	for i := range files {
		folder := filepath.Join(s.export(), name, folderOf(i, files))
		if err := os.MkdirAll(folder, 0o755); err != nil {
			return nasTree{}, err
		}

		data := make([]byte, nasFileSize/2+sizes.IntN(nasFileSize))
		_, _ = content.Read(data) // it never fails
		if err := os.WriteFile(filepath.Join(folder, fmt.Sprintf("f%07d", i)), data, 0o644); err != nil {
			return nasTree{}, err
		}

		t.bytes += int64(len(data))
	}

	err := filepath.WalkDir(filepath.Join(s.export(), name), func(_ string, e fs.DirEntry, err error) error {
		if err == nil && e.IsDir() {
			t.folders++
		}
		return err
	})

	return t, err
}
