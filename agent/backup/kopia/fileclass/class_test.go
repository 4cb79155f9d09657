package fileclass_test

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"bcm/agent/backup/kopia/fileclass"
	"bcm/internal/test/testenv"
)

func noise(n int) []byte {
	data := make([]byte, n)
	_, _ = rand.NewChaCha8([32]byte{byte(n)}).Read(data) // it never fails

	return data
}

func fromGo(t *testing.T, name string) []byte {
	t.Helper()

	data, err := os.ReadFile(filepath.Join(testenv.GoSource(t), name))
	if err != nil {
		t.Fatal(err)
	}

	return data
}

func classOf(t *testing.T, data []byte) fileclass.Class {
	t.Helper()

	class, err := fileclass.Read(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		t.Fatal(err)
	}

	return class
}

func TestClasses(t *testing.T) {
	text, photo := fromGo(t, "net/dial.go"), fromGo(t, "image/testdata/video-001.jpeg")
	archive := fromGo(t, "archive/zip/testdata/test.zip")
	locked := slices.Clone(archive)
	locked[6] |= 1

	var packed bytes.Buffer
	packer := gzip.NewWriter(&packed)
	_, err := packer.Write(text)
	if err = errors.Join(err, packer.Close()); err != nil {
		t.Fatal(err)
	}

	for name, c := range map[string]struct {
		data []byte
		want fileclass.Class
	}{
		"tiny":                      {noise(63), fileclass.None},
		"text":                      {text, fileclass.Recognised},
		"Chinese text":              {bytes.Repeat([]byte("备份集群管理器把许多节点作为一个系统运行。\n"), 40), fileclass.Recognised},
		"gzip":                      {packed.Bytes(), fileclass.Recognised},
		"photo":                     {photo, fileclass.Recognised},
		"photo with a comment":      {slices.Concat(photo, text[:300]), fileclass.Recognised},
		"ZIP":                       {archive, fileclass.Recognised},
		"zeros":                     {make([]byte, 9000), fileclass.Plain},
		"short noise":               {noise(100), fileclass.Random},
		"noise":                     {noise(9000), fileclass.Random},
		"base64":                    {base64.StdEncoding.AppendEncode(nil, noise(9000)), fileclass.Random},
		"text with a random start":  {slices.Concat(noise(256), text[256:]), fileclass.Mixed},
		"text with a random footer": {slices.Concat(text, noise(256)), fileclass.Mixed},
	} {
		if got := classOf(t, c.data); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}

	for name, data := range map[string][]byte{
		"photo with a random footer": slices.Concat(photo, noise(256)),
		"ZIP with a password":        locked,
	} {
		if got := classOf(t, data); !got.IsOpaque() {
			t.Errorf("%s: got %q, want an opaque class", name, got)
		}
	}
}

func TestNoBeginningMakesRandomBytesAFormat(t *testing.T) {
	data := noise(2000)
	for first := range 1 << 16 {
		binary.BigEndian.PutUint16(data, uint16(first))
		if got := classOf(t, data); got != fileclass.Random {
			t.Errorf("%04x: got %q, want %q", first, got, fileclass.Random)
		}
	}
}

func TestStreamHasTheClassOfItsFile(t *testing.T) {
	random, text := rand.New(rand.NewPCG(1, 2)), fromGo(t, "net/http/server.go")

	for range 3000 {
		data := slices.Clone(text[:random.IntN(1<<random.IntN(17))])
		if len(data) > 0 { // one stripe, which only some samples see
			copy(data[random.IntN(len(data)):], noise(random.IntN(3000)))
		}

		var sampler fileclass.Sampler
		for piece := range slices.Chunk(data, 1+random.IntN(1<<random.IntN(16))) {
			_, _ = sampler.Write(piece) // it never fails
		}

		if got, want := sampler.Class(), classOf(t, data); got != want {
			t.Fatalf("%d bytes: got %q for the stream, and %q for the file", len(data), got, want)
		}
	}
}
