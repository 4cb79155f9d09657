package storage

import (
	"bytes"
	"crypto/sha256"
	"io"
	"testing"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/disk"
)

func openStore(t testing.TB, dir string, opt disk.Options) *disk.Store {
	t.Helper()
	s, err := disk.Open(dir, opt, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })

	return s
}

func offer(ns, name string, data []byte) backend.Upload {
	return backend.Upload{
		Namespace: ns,
		Name:      name,
		Size:      int64(len(data)),
		Sum:       sha256.Sum256(data),
	}
}

func put(s *disk.Store, ns, name string, data []byte) error {
	_, err := s.Put(offer(ns, name, data), bytes.NewReader(data))
	return err
}

func mustPut(t testing.TB, s *disk.Store, ns, name string, data []byte) {
	t.Helper()
	if err := put(s, ns, name, data); err != nil {
		t.Fatal(err)
	}
}

func content(t testing.TB, s *disk.Store, ns, name string) []byte {
	t.Helper()
	r, err := s.Get(ns, name)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()

	data, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}

	return data
}
