package main

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
)

const (
	nasFileSize       = 4096 // on average
	nasFilesPerFolder = 50
	foldersPerParent  = 10
)

// layout returns the folder of file i of n.
type layout func(i, n int) string

// evenFolders puts equally many files into each folder, two levels deep.
func evenFolders(i, _ int) string {
	folder := i / nasFilesPerFolder
	return fmt.Sprintf("p%03d/d%d", folder/foldersPerParent, folder%foldersPerParent)
}

// flatFolder puts all files into the top folder.
func flatFolder(_, _ int) string { return "." }

// unevenFolders puts 60 % of the files into one folder.
func unevenFolders(i, n int) string {
	if i >= n*4/10 {
		return "p000/large"
	}
	return evenFolders(i, n)
}

// nasTree is a folder of the file server with small files of random content.
type nasTree struct {
	path         string // on the backup managers
	files, bytes int64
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

	return t, nil
}
