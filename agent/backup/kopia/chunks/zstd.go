package chunks

import (
	"encoding/binary"
	"errors"
	"io"
	"sync"

	"github.com/klauspost/compress/zstd"
	"github.com/kopia/kopia/repo/compression"
)

// kopia's compressors hand each block of a chunk to further goroutines. Here, the chunks use all cores already.
func init() {
	for id, level := range map[compression.HeaderID]zstd.EncoderLevel{
		compression.HeaderZstdFastest: zstd.SpeedFastest,
		compression.HeaderZstdDefault: zstd.SpeedDefault,
	} {
		compression.ByHeaderID[id] = &serialCompressor{Compressor: compression.ByHeaderID[id], level: level}
	}
}

type serialCompressor struct {
	compression.Compressor // decompresses
	level                  zstd.EncoderLevel
	encoders               sync.Pool
}

func (c *serialCompressor) Compress(output io.Writer, input io.Reader) (err error) {
	encoder, ok := c.encoders.Get().(*zstd.Encoder)
	if !ok {
		if encoder, err = zstd.NewWriter(nil, zstd.WithEncoderLevel(c.level),
			zstd.WithEncoderConcurrency(1)); err != nil {
			return err
		}
	}
	defer c.encoders.Put(encoder)

	if err := binary.Write(output, binary.BigEndian, uint32(c.HeaderID())); err != nil {
		return err
	}

	encoder.Reset(output)
	_, err = encoder.ReadFrom(input)

	return errors.Join(err, encoder.Close())
}
