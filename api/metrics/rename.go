package metrics

import (
	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
)

// renamingGatherer replaces the values of labels. It asks once for each label and value.
type renamingGatherer struct {
	from   prometheus.Gatherer
	rename func(label, value string) string
}

// Gather implements [prometheus.Gatherer].
func (g renamingGatherer) Gather() ([]*dto.MetricFamily, error) {
	families, err := g.from.Gather()
	known := make(map[[2]string]*dto.LabelPair)

	for _, family := range families {
		for _, series := range family.GetMetric() {
			renamed := make([]*dto.LabelPair, len(series.GetLabel())) // the collectors still use the old pairs
			for i, pair := range series.GetLabel() {
				key := [2]string{pair.GetName(), pair.GetValue()}
				if known[key] == nil {
					known[key] = &dto.LabelPair{Name: new(key[0]), Value: new(g.rename(key[0], key[1]))}
				}

				renamed[i] = known[key]
			}

			series.Label = renamed
		}
	}

	return families, err
}
