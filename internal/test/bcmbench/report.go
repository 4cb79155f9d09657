package main

import (
	"fmt"
	"io"
	"math"
	"slices"
	"text/tabwriter"
)

// report collects the notes and figures that are printed at the end.
type report struct {
	notes   []string
	figures []*figure
}

// figure has the values of all rounds, and a goal. A limit of 0 means none.
type figure struct {
	name, unit string
	values     []float64
	min, max   float64 // of the median
}

// note adds a line above the figures.
func (r *report) note(format string, args ...any) {
	r.notes = append(r.notes, fmt.Sprintf(format, args...))
}

// add adds a figure with at least one value.
func (r *report) add(name, unit string, values ...float64) *figure {
	f := &figure{name: name, unit: unit, values: slices.Sorted(slices.Values(values))}
	r.figures = append(r.figures, f)

	return f
}

// addRatio adds a figure that divides the values of each round.
func (r *report) addRatio(name string, dividends, divisors []float64) *figure {
	ratios := make([]float64, len(dividends))
	for i := range dividends {
		ratios[i] = dividends[i] / divisors[i]
	}

	return r.add(name, "times", ratios...)
}

func (f *figure) atLeast(limit float64) { f.min = limit }

func (f *figure) atMost(limit float64) { f.max = limit }

func (f *figure) median() float64 { return f.values[len(f.values)/2] }

func (f *figure) highest() float64 { return f.values[len(f.values)-1] }

// verdict returns the goal and whether it is met; both are empty without a goal.
func (f *figure) verdict() (goal, result string) {
	var met bool
	switch {
	case f.min > 0:
		goal, met = ">= "+formatNumber(f.min), f.median() >= f.min
	case f.max > 0:
		goal, met = "<= "+formatNumber(f.max), f.median() <= f.max
	default:
		return "", ""
	}

	if !met {
		return goal, "missed"
	}

	return goal, "met"
}

// print prints the notes and figures.
func (r *report) print(w io.Writer) error {
	for _, note := range r.notes {
		fmt.Fprintln(w, note)
	}

	t := tabwriter.NewWriter(w, 0, 4, 2, ' ', 0)
	fmt.Fprintln(t, "what\tmedian\tlowest\thighest\tgoal\t")

	for _, f := range r.figures {
		goal, result := f.verdict()
		fmt.Fprintf(t, "%s\t%s %s\t%s\t%s\t%s\t%s\n", f.name, formatNumber(f.median()), f.unit,
			formatNumber(f.values[0]), formatNumber(f.highest()), goal, result)
	}

	return t.Flush()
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

// percentile returns the value that p percent of the values don't exceed. It sorts them.
func percentile(values []float64, p int) float64 {
	slices.Sort(values)
	return values[len(values)*p/100]
}

// column returns one figure of each round.
func column[T any](rounds []T, figure func(T) float64) (values []float64) {
	for _, r := range rounds {
		values = append(values, figure(r))
	}
	return values
}
