package report

import (
	"fmt"
	"io"
	"math"
	"os"
	"runtime"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

// Report collects the notes and rows that are printed at the end.
type Report struct {
	notes []string
	rows  []row
}

// row is one figure with the values of all rounds and its goal.
type row struct {
	name, unit string
	goal       Goal
	values     []float64
}

// Goal is a limit for the median and optionally for the worst value.
type Goal struct {
	Min   float64 // minimum of the median
	Max   float64 // maximum of the median
	Worst float64 // maximum of every value
	Zero  bool    // every value must be zero
}

func (g Goal) String() string {
	var s string
	switch {
	case g.Zero:
		s = "0"
	case g.Min > 0:
		s = ">= " + formatNumber(g.Min)
	case g.Max > 0:
		s = "<= " + formatNumber(g.Max)
	}

	if g.Worst > 0 {
		s += ", worst <= " + formatNumber(g.Worst)
	}

	return s
}

// verdict compares sorted values with the goal.
func (g Goal) verdict(values []float64) string {
	median := values[len(values)/2]
	worst := values[len(values)-1]
	missed := func(seen, wanted float64) string {
		return fmt.Sprintf("missed: %s times", formatNumber(seen/wanted))
	}
	switch {
	case g.Zero && worst > 0:
		return "missed"
	case g.Zero:
		return "met"
	case g.Min == 0 && g.Max == 0:
		return ""
	case median < g.Min:
		return missed(median, g.Min)
	case g.Max > 0 && median > g.Max:
		return missed(median, g.Max)
	case g.Worst > 0 && worst > g.Worst:
		return missed(worst, g.Worst) + " at worst"
	}

	return "met"
}

// Note adds a note, which is printed above the figures.
func (r *Report) Note(text string) { r.notes = append(r.notes, text) }

// Add adds a figure with the values of all rounds.
func (r *Report) Add(name, unit string, g Goal, values ...float64) {
	if len(values) > 0 {
		r.rows = append(r.rows, row{
			name:   name,
			unit:   unit,
			goal:   g,
			values: values,
		})
	}
}

// formatNumber formats a number with three significant digits.
func formatNumber(v float64) string {
	switch {
	case v >= 100 || v == math.Trunc(v):
		return fmt.Sprintf("%.0f", v)
	case v >= 10:
		return fmt.Sprintf("%.1f", v)
	case v >= 1:
		return fmt.Sprintf("%.2f", v)
	}

	return fmt.Sprintf("%.3f", v)
}

// Median returns the median.
func Median(values []float64) float64 {
	return slices.Sorted(slices.Values(values))[len(values)/2]
}

// Print prints the notes and figures.
func (r *Report) Print(w io.Writer) {
	for _, note := range r.notes {
		fmt.Fprintln(w, note)
	}

	t := tabwriter.NewWriter(w, 0, 4, 2, ' ', 0)
	fmt.Fprintln(t, "what\tmedian\tlowest\thighest\tgoal\t")

	for _, row := range r.rows {
		v := slices.Sorted(slices.Values(row.values))
		fmt.Fprintf(t, "%s\t%s %s\t%s\t%s\t%s\t%s\n", row.name, formatNumber(v[len(v)/2]), row.unit,
			formatNumber(v[0]), formatNumber(v[len(v)-1]), row.goal, row.goal.verdict(v))
	}

	if err := t.Flush(); err != nil {
		fmt.Fprintln(os.Stderr, "bcmbench:", err)
	}
}

// Machine describes when and where the measurement was made.
func Machine() string {
	return fmt.Sprintf("%s, %d cores, load %s at the start",
		time.Now().UTC().Format("2006-01-02 15:04 MST"), runtime.NumCPU(), LoadAverage())
}

// LoadAverage returns the machine's load average of the last minute.
func LoadAverage() string {
	data, err := os.ReadFile("/proc/loadavg")
	if err != nil {
		return "unknown"
	}

	one, _, _ := strings.Cut(string(data), " ")
	return one
}

// Ratios divides the figures of each round.
func Ratios(dividends, divisors []float64) []float64 {
	ratios := make([]float64, len(dividends))
	for i := range dividends {
		ratios[i] = dividends[i] / divisors[i]
	}

	return ratios
}
