package nbd

import (
	"bytes"
	"io"
	"net"
	"slices"
	"testing"
)

// recordedServer sends fixed bytes, whatever it is asked.
type recordedServer struct {
	net.Conn
	answers io.Reader
}

func (s recordedServer) Read(p []byte) (int, error)  { return s.answers.Read(p) }
func (s recordedServer) Write(p []byte) (int, error) { return len(p), nil }

const sampleSize = 8

// sampleAnswers are those for a disk that has "data" and then four zeros.
func sampleAnswers() []byte {
	reply := func(kind uint32, payload ...any) []byte {
		return encode(uint64(0), uint32(0), kind, string(encode(payload...)))
	}
	chunk := func(flags, kind uint16, payload ...any) []byte {
		return encode(chunkMagic, flags, kind, uint64(0), string(encode(payload...)))
	}

	return slices.Concat(
		[]byte("NBDMAGIC"+optionMagic+"\x00\x03"), reply(replyDone),
		reply(replyContext, uint32(1), []byte("base:allocation")), reply(replyDone),
		reply(replyInfo, uint16(0), int64(sampleSize)), reply(replyDone),
		chunk(isLastChunk, chunkStatus, []uint32{1, 4, 0, 4, isZero}),
		chunk(0, chunkZeros, int64(4), uint32(4)), chunk(isLastChunk, chunkData, int64(0), []byte("data")),
	)
}

// readSample reads the beginning of a disk into a buffer that is filled with one byte.
func readSample(t *testing.T, answers []byte, filler byte) ([]byte, error) {
	d, err := Open(recordedServer{answers: bytes.NewReader(answers)}, "vda", "none")
	if err != nil {
		return nil, err
	}

	extent, err := d.ExtentAt(0)
	if err == nil && d.Size() > 0 && (extent.End <= 0 || extent.End > d.Size()) {
		t.Errorf("got the first extent %+v of %d bytes, with which a backup would not advance", extent, d.Size())
	}

	content := bytes.Repeat([]byte{filler}, sampleSize)
	_, err = d.ReadAt(content, 0)

	return content, err
}

func TestChunksMayComeInAnyOrder(t *testing.T) {
	got, err := readSample(t, sampleAnswers(), 'x')
	if err != nil || string(got) != "data\x00\x00\x00\x00" {
		t.Errorf("got %q and %v, want the data and its zeros", got, err)
	}
}

// A read fails, or has set each byte. Otherwise a backup would store what the buffer had before.
func FuzzAnswers(f *testing.F) {
	whole := sampleAnswers()
	f.Add(whole)
	f.Add(bytes.Replace(whole, encode(int64(4), uint32(4)), encode(int64(0), uint32(4)), 1)) // the chunks overlap

	f.Fuzz(func(t *testing.T, answers []byte) {
		first, err := readSample(t, answers, 'x')
		second, _ := readSample(t, answers, 'y')
		if err == nil && !bytes.Equal(first, second) {
			t.Errorf("got %q and %q from the same answers", first, second)
		}
	})
}
