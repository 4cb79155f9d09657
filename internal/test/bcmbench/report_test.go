package main

import "testing"

func TestVerdicts(t *testing.T) {
	for _, c := range []struct {
		name       string
		goal       figure
		wantGoal   string
		wantResult string
	}{
		{name: "no goal"},
		{
			name:       "the median reaches the minimum",
			goal:       figure{min: 2},
			wantGoal:   ">= 2",
			wantResult: "met",
		},
		{
			name:       "the median exceeds the maximum",
			goal:       figure{max: 1.5},
			wantGoal:   "<= 1.50",
			wantResult: "missed",
		},
	} {
		c.goal.values = []float64{1, 2, 9}
		goal, result := c.goal.verdict()
		if goal != c.wantGoal || result != c.wantResult {
			t.Errorf("%s: got %q and %q, want %q and %q", c.name, goal, result, c.wantGoal, c.wantResult)
		}
	}
}
