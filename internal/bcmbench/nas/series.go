package nas

// series are the samples of one variant, one for each round.
type series []sample

// variant makes one backup and returns its cost.
type variant func() (sample, error)

// inTurns measures each variant once in each round, and returns a series for each variant.
func inTurns(rounds int, variants ...variant) ([]series, error) {
	all := make([]series, len(variants))
	for range rounds {
		for i, measure := range variants {
			took, err := measure()
			if err != nil {
				return nil, err
			}

			all[i] = append(all[i], took)
		}
	}

	return all, nil
}

// values returns a figure of each round.
func (s series) values(figure func(sample) float64) (values []float64) {
	for _, one := range s {
		values = append(values, figure(one))
	}
	return values
}

// wall returns the elapsed seconds of each round.
func (s series) wall() []float64 { return s.values(func(one sample) float64 { return one.wall }) }

// cpu returns the CPU seconds of each round.
func (s series) cpu() []float64 { return s.values(func(one sample) float64 { return one.cpu }) }
