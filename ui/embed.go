package ui

import (
	"embed"
	"io/fs"
)

//go:embed all:dist
var built embed.FS

//go:embed fallback
var fallback embed.FS

// consoleFiles returns the files to serve: the built console, or the fallback page if the binary
// was built without it. It checks for the page itself, because the folder always exists.
func consoleFiles() (fs.FS, error) {
	dist, err := fs.Sub(built, "dist")
	if err != nil {
		return nil, err
	}
	if _, err := fs.Stat(dist, indexPage); err == nil {
		return dist, nil
	}

	return fs.Sub(fallback, "fallback")
}
