package ui

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"io/fs"
	"mime"
	"path"
	"slices"
	"strings"
)

// indexPage is the only HTML file. It is served for every path that is not a file.
const indexPage = "index.html"

// file is a file of the console in all its encodings.
type file struct {
	contentType string
	bodies      map[string][]byte // by encoding; at least one
	etags       map[string]string // by encoding: ETag of the encoded bytes
	encodings   []string          // encodings other than identity, best first
}

// readFiles loads all files of a tree. The build stores a compressible file as NAME.br and
// NAME.gz without NAME itself, and other files unchanged.
func readFiles(tree fs.FS) (map[string]*file, error) {
	files := map[string]*file{}
	err := fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || strings.HasPrefix(entry.Name(), ".") {
			return err
		}

		body, err := fs.ReadFile(tree, name)
		if err != nil {
			return err
		}

		plain, encoding := splitEncoding(name)
		f := files[plain]
		if f == nil {
			f = &file{
				contentType: contentTypeOf(plain),
				bodies:      map[string][]byte{},
				etags:       map[string]string{},
			}

			files[plain] = f
		}

		f.add(encoding, body)
		return nil
	})
	if err != nil {
		return nil, err
	}

	for name, f := range files {
		if err := f.complete(); err != nil {
			return nil, fmt.Errorf("console file %s: %w", name, err)
		}
	}

	return files, nil
}

// splitEncoding returns the public name of a stored file, and its encoding.
func splitEncoding(name string) (plain, encoding string) {
	if p, ok := strings.CutSuffix(name, ".br"); ok {
		return p, "br"
	}
	if p, ok := strings.CutSuffix(name, ".gz"); ok {
		return p, "gzip"
	}

	return name, identity
}

func (f *file) add(encoding string, body []byte) {
	f.bodies[encoding] = body
	f.etags[encoding] = etag(body, "")
	if encoding != identity {
		f.encodings = append(f.encodings, encoding)
		slices.Sort(f.encodings) // br before gzip
	}
}

// complete checks that the file can be sent to clients without support for compression, and
// sets the ETag of the uncompressed form.
func (f *file) complete() error {
	if _, ok := f.bodies[identity]; ok {
		return nil
	}

	packed, ok := f.bodies["gzip"]
	if !ok {
		return fmt.Errorf("there is neither a plain nor a gzip form")
	}

	f.etags[identity] = etag(packed, "-plain")
	return nil
}

// body returns the file in an encoding. The uncompressed form of a compressed file is created
// on request: hardly any client needs it, so it should not take up memory.
func (f *file) body(encoding string) ([]byte, error) {
	if body, ok := f.bodies[encoding]; ok {
		return body, nil
	}

	unpack, err := gzip.NewReader(bytes.NewReader(f.bodies["gzip"]))
	if err != nil {
		return nil, err
	}

	return io.ReadAll(unpack)
}

// etag returns a strong entity tag of the content. The suffix keeps the tags of different
// encodings distinct.
func etag(body []byte, suffix string) string {
	sum := sha256.Sum256(body)
	return `"` + hex.EncodeToString(sum[:12]) + suffix + `"`
}

// contentTypeOf returns the Content-Type for a file name extension. It has its own table, because
// the system's table differs from machine to machine.
func contentTypeOf(name string) string {
	switch path.Ext(name) {
	case ".html":
		return "text/html; charset=utf-8"
	case ".js":
		return "text/javascript; charset=utf-8"
	case ".css":
		return "text/css; charset=utf-8"
	case ".svg":
		return "image/svg+xml"
	case ".woff2":
		return "font/woff2"
	case ".json":
		return "application/json"
	}

	if t := mime.TypeByExtension(path.Ext(name)); t != "" {
		return t
	}

	return "application/octet-stream"
}
