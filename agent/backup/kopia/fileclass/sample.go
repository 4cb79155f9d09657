package fileclass

import (
	"io"
	"math/bits"
)

const sampleSize = 1 << 10

// samples are the parts of a file that decide its class.
type samples struct {
	size               int64
	start, middle, end []byte
}

// middleOf returns the offset of the middle sample. It is a power of two, so that a stream of unknown length need keep
// only the last two candidates.
func middleOf(size int64) int64 {
	if size <= 2*sampleSize {
		return 0
	}

	return 1 << (bits.Len64(uint64(size-1)) - 2)
}

// Read returns the class of a file.
func Read(file io.ReaderAt, size int64) (Class, error) {
	if size < MinSize {
		return None, nil
	}

	length := min(size, sampleSize)
	var parts [3][]byte
	for i, offset := range []int64{0, middleOf(size), size - length} {
		parts[i] = make([]byte, length)
		if n, err := file.ReadAt(parts[i], offset); n < len(parts[i]) {
			return None, err
		}
	}

	return (&samples{size, parts[0], parts[1], parts[2]}).class(), nil
}

// Sampler finds the class of the data that is written to it. The zero value is ready for use.
type Sampler struct {
	size       int64
	start, end [sampleSize]byte
	middles    [2][sampleSize]byte // the samples at the last two powers of two; see slotOf
}

func slotOf(offset int64) int { return bits.Len64(uint64(offset)) % 2 }

// Write never fails.
func (s *Sampler) Write(p []byte) (int, error) {
	s.keep(s.start[:], 0, p)
	for offset := int64(sampleSize); offset < s.size+int64(len(p)); offset *= 2 {
		s.keep(s.middles[slotOf(offset)][:], offset, p)
	}

	last := p[max(0, len(p)-sampleSize):]
	copy(s.end[:], s.end[len(last):])
	copy(s.end[sampleSize-len(last):], last)
	s.size += int64(len(p))

	return len(p), nil
}

// keep copies the part of the next data that belongs to the sample at an offset.
func (s *Sampler) keep(sample []byte, offset int64, next []byte) {
	if s.size < offset+sampleSize {
		copy(sample[max(0, s.size-offset):], next[max(0, offset-s.size):])
	}
}

// Size returns the number of bytes that were written.
func (s *Sampler) Size() int64 { return s.size }

// Class returns the same as [Read] for the data so far.
func (s *Sampler) Class() Class {
	length := min(s.size, sampleSize)
	kept := samples{s.size, s.start[:length], s.start[:length], s.end[sampleSize-length:]}
	if middle := middleOf(s.size); middle > 0 {
		kept.middle = s.middles[slotOf(middle)][:]
	}

	return kept.class()
}
