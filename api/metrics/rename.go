package metrics

import (
	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
)

// Label is a label of a series.
type Label struct {
	Name, Value string
	Origin      string // the name of the series' SEP sesam server; "" for the grid
}

// renamingGatherer replaces the values of labels. It asks once for each label.
type renamingGatherer struct {
	from   prometheus.Gatherer
	rename func(Label) string
}

// Gather implements [prometheus.Gatherer].
func (g renamingGatherer) Gather() ([]*dto.MetricFamily, error) {
	families, err := g.from.Gather()
	known := make(map[Label]*dto.LabelPair)

	for _, family := range families {
		for _, series := range family.GetMetric() {
			renamed := make([]*dto.LabelPair, len(series.GetLabel())) // the collectors still use the old pairs
			origin := originOf(series)
			for i, pair := range series.GetLabel() {
				key := Label{pair.GetName(), pair.GetValue(), origin}
				if known[key] == nil {
					known[key] = &dto.LabelPair{Name: new(key.Name), Value: new(g.rename(key))}
				}

				renamed[i] = known[key]
			}

			series.Label = renamed
		}
	}

	return families, err
}

func originOf(series *dto.Metric) string {
	for _, pair := range series.GetLabel() {
		if pair.GetName() == "origin" {
			return pair.GetValue()
		}
	}

	return ""
}
