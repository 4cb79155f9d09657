package spelling

import "strings"

// Distance returns the edit distance of two words, ignoring case: letters added, removed,
// changed, or swapped with their neighbour.
func Distance(a, b string) int {
	a, b = strings.ToLower(a), strings.ToLower(b)
	var secondLastRow []int
	lastRow := make([]int, len(b)+1)
	for j := range lastRow {
		lastRow[j] = j
	}

	for i := range len(a) {
		row := make([]int, len(b)+1)
		row[0] = i + 1
		for j := range len(b) {
			cost := 1
			if a[i] == b[j] {
				cost = 0
			}

			row[j+1] = min(lastRow[j+1]+1, row[j]+1, lastRow[j]+cost)
			if i > 0 && j > 0 && a[i] == b[j-1] && a[i-1] == b[j] {
				row[j+1] = min(row[j+1], secondLastRow[j-1]+1)
			}
		}

		secondLastRow, lastRow = lastRow, row
	}

	return lastRow[len(b)]
}
