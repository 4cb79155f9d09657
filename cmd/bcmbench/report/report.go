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
	what, unit string
	goal       Goal
	values     []float64
}

// Goal is a limit for the median and optionally for the worst value.
type Goal struct {
	Least float64 // minimum of the median
	Most  float64 // maximum of the median
	Worst float64 // maximum of every value
	None  bool    // every value must be zero
}

func (g Goal) String() string {
	var s string
	switch {
	case g.None:
		s = "0"
	case g.Least > 0:
		s = ">= " + figure(g.Least)
	case g.Most > 0:
		s = "<= " + figure(g.Most)
	}

	if g.Worst > 0 {
		s += ", worst <= " + figure(g.Worst)
	}

	return s
}

// verdict compares sorted values with the goal.
func (g Goal) verdict(values []float64) string {
	median := values[len(values)/2]
	worst := values[len(values)-1]
	missed := func(seen, wanted float64) string {
		return fmt.Sprintf("missed: %s times", figure(seen/wanted))
	}
	switch {
	case g.None && worst > 0:
		return "missed"
	case g.None:
		return "met"
	case g.Least == 0 && g.Most == 0:
		return ""
	case median < g.Least:
		return missed(median, g.Least)
	case g.Most > 0 && median > g.Most:
		return missed(median, g.Most)
	case g.Worst > 0 && worst > g.Worst:
		return missed(worst, g.Worst) + " at worst"
	}

	return "met"
}

// Note adds a note, which is printed above the figures.
func (r *Report) Note(text string) { r.notes = append(r.notes, text) }

// Add adds a figure with the values of all rounds.
func (r *Report) Add(what, unit string, g Goal, values ...float64) {
	if len(values) > 0 {
		r.rows = append(r.rows, row{
			what:   what,
			unit:   unit,
			goal:   g,
			values: values,
		})
	}
}

// figure formats a number with three significant digits.
func figure(v float64) string {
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
		fmt.Fprintf(t, "%s\t%s %s\t%s\t%s\t%s\t%s\n", row.what, figure(v[len(v)/2]), row.unit,
			figure(v[0]), figure(v[len(v)-1]), row.goal, row.goal.verdict(v))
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
