package chunks

import (
	"math/bits"

	"github.com/chmduquesne/rollinghash/buzhash32"
)

// windowSize is how many bytes decide on a cut. It is a multiple of 32, so a byte leaves the sum as it has entered.
const windowSize = 64

// byteHashes is the table with which kopia's buzhash begins.
var byteHashes = buzhash32.GenerateHashes(1)

// averageSizes has the splitters of kopia that bcm uses for files, by their names.
var averageSizes = map[string]int{
	"DYNAMIC-256K-BUZHASH": 256 << 10,
	"DYNAMIC-4M-BUZHASH":   4 << 20,
}

// splitter cuts where the buzhash of the last bytes ends in zeros. A chunk has between half and twice the average size.
type splitter struct {
	average int // a power of two
	length  int // of the chunk so far

	// recent has the last bytes of earlier calls in its first half. The second one is for the bytes after them.
	recent [2 * windowSize]byte
}

// next returns how many bytes of data end the chunk, or -1 if it goes on behind them.
func (s *splitter) next(data []byte) int {
	first, limit := max(s.average/2-s.length, 1), 2*s.average-s.length
	data = data[:min(len(data), limit)]

	seam := s.recent[:windowSize+copy(s.recent[windowSize:], data)]
	cut := findCut(seam, windowSize+first, uint32(s.average-1)) - windowSize
	if cut < 0 {
		cut = findCut(data, max(first, windowSize), uint32(s.average-1))
	}
	if cut < 0 && len(data) == limit {
		cut = limit
	}

	switch {
	case cut >= 0:
		s.length = 0
		return cut
	case len(data) < windowSize:
		copy(s.recent[:windowSize], seam[len(data):])
	default:
		copy(s.recent[:windowSize], data[len(data)-windowSize:])
	}

	s.length += len(data)
	return -1
}

// findCut returns the first position, from a given one on, at which the hash of the window before it has no bit of a
// mask. It returns -1 if there is none.
func findCut(data []byte, from int, mask uint32) int {
	if from > len(data) {
		return -1
	}

	var sum uint32
	for _, b := range data[from-windowSize : from] {
		sum = bits.RotateLeft32(sum, 1) ^ byteHashes[b]
	}

	entering := data[from:]
	leaving := data[from-windowSize:][:len(entering)]
	for i, b := range entering {
		if sum&mask == 0 {
			return from + i
		}
		sum = bits.RotateLeft32(sum, 1) ^ (byteHashes[b] ^ byteHashes[leaving[i]])
	}

	if sum&mask == 0 {
		return len(data)
	}

	return -1
}
