package ui

import (
	"slices"
	"strconv"
	"strings"
)

// identity is the name of the encoding without compression.
const identity = "identity"

// chooseEncoding returns the content encoding of a response. available lists the encodings in the
// server's order of preference. Accept-Encoding is interpreted as in RFC 9110, section 12.5.3:
// the greatest weight wins, zero forbids an encoding, "*" stands for all that are not listed,
// and identity is allowed unless it is forbidden. If nothing is allowed, it returns
// identity, which every client understands.
func chooseEncoding(accept string, available []string) string {
	best, top := identity, 0.0
	weights := parseAccept(accept)
	for _, name := range append(slices.Clone(available), identity) {
		if w := weights.get(name); w > top {
			best, top = name, w
		}
	}

	return best
}

// encodingWeights maps encodings to the weights that the client sent.
type encodingWeights map[string]float64

// get returns the weight of an encoding. An identity that is not listed has a weight just above
// zero, so that any other accepted encoding wins.
func (a encodingWeights) get(name string) float64 {
	if w, ok := a[name]; ok {
		return w
	}
	if w, ok := a["*"]; ok {
		return w
	}
	if name == identity {
		return 0.0001
	}

	return 0
}

// parseAccept parses the Accept-Encoding header. Encodings with an invalid weight count as
// forbidden.
func parseAccept(header string) encodingWeights {
	weights := encodingWeights{}
	for part := range strings.SplitSeq(header, ",") {
		name, params, _ := strings.Cut(part, ";")
		name = strings.ToLower(strings.TrimSpace(name))
		if name == "" {
			continue
		}
		if name == "x-gzip" {
			name = "gzip"
		}

		weights[name] = parseWeight(params)
	}

	return weights
}

// parseWeight returns the value of the q parameter: 1 if it is missing, 0 if it is invalid.
func parseWeight(params string) float64 {
	for param := range strings.SplitSeq(params, ";") {
		key, value, _ := strings.Cut(strings.TrimSpace(param), "=")
		if !strings.EqualFold(strings.TrimSpace(key), "q") {
			continue
		}

		w, err := strconv.ParseFloat(strings.TrimSpace(value), 64)
		if err != nil || w < 0 || w > 1 {
			return 0
		}

		return w
	}

	return 1
}
