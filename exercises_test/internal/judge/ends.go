package judge

// endSize is how much is kept from each end of a run's output.
const endSize = 1 << 20

// ends is a writer that keeps only the beginning and the end of its input, because a learner's test may print in an endless loop.
// The beginning has the first failure, and the end has the verdict.
type ends struct{ kept []byte }

func (e *ends) Write(p []byte) (int, error) {
	if e.kept = append(e.kept, p...); len(e.kept) > 3*endSize {
		e.kept = append(e.kept[:endSize], e.kept[len(e.kept)-endSize:]...)
	}
	return len(p), nil
}
