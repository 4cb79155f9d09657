package spelling

import "slices"

// Nearest returns the word with the smallest edit distance. There must be at least one.
func Nearest(word string, words []string) string {
	return slices.MinFunc(words, func(a, b string) int { return Distance(word, a) - Distance(word, b) })
}
