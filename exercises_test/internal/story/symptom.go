package story

// noLesson replaces a lesson that the evidence doesn't support.
const noLesson = "Compare the result with the expected one, and look for the first step that went wrong."

// If returns f if the test has observed the symptom of f's misconception. Otherwise, it
// returns the same facts without the misconception and its lesson, which would mislead.
func (f Failure) If(symptom bool) Failure {
	if !symptom {
		f.Misconception, f.Lesson = "", noLesson
	}
	return f
}
