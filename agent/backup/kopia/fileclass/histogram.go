package fileclass

// histogram counts the values of the bytes of a sample.
type histogram [256]uint16

// The sizes of the alphabet above which a sample has a property; see [histogram.alphabet].
const (
	randomAlphabet     = 150 // of 256
	randomHighAlphabet = 85  // of the 127 values from 0x80 to 0xFE
	base64Alphabet     = 52  // of 64

	minHighBytes = 24
)

func count(sample []byte) (h histogram) {
	for _, b := range sample {
		h[b]++
	}

	return h
}

// alphabet returns how many bytes have a value from first to last, and the number of equally likely values with which
// they would repeat as often as they do. Unlike the entropy, that is right for short samples too.
func (h histogram) alphabet(first, last int) (n, size int) {
	repeats := 0
	for _, c := range h[first : last+1] {
		n += int(c)
		repeats += int(c) * (int(c) - 1)
	}

	return n, n * (n - 1) / max(repeats, 1)
}

func (h histogram) isText() bool {
	const escape = 0x1b
	for b, c := range h[:' '] {
		isLayout := b >= '\a' && b <= '\r' || b == escape
		if c > 0 && !isLayout {
			return false
		}
	}

	return true
}

func (h histogram) isRandom() bool {
	_, size := h.alphabet(0, 0xff)
	return size > randomAlphabet
}

// hasRandomBytes finds a random stripe among text or zeros, by looking only at the values that these rarely have.
func (h histogram) hasRandomBytes() bool {
	n, size := h.alphabet(0x80, 0xfe)
	return n >= minHighBytes && size > randomHighAlphabet
}

func (h histogram) isBase64() bool {
	if h[' '] > 0 || !h.isText() {
		return false
	}

	high, _ := h.alphabet(0x80, 0xff)
	_, size := h.alphabet(0, 0x7f)

	return high == 0 && size > base64Alphabet
}
