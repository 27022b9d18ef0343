// Package route works out the order in which a learner meets the pages of the course. The workshop command, the book and
// the slides all follow it.
//
// [ReadCourse] reads the manifests, [ParseAgendas] reads the instructor's guide, and [New] combines a course with a learner's
// agenda and progress.
//
// The package is outside internal only so that the slides module can import it. It is not part of the library's API.
package route

import "github.com/protocluster/workshop/cmd/workshop/internal/course"

// The contents of the manifests.
type (
	// Course is the entire workshop.
	Course = course.Course
	// Chapter is a sequence of exercises on one topic.
	Chapter = course.Chapter
	// Section is a run of a chapter's exercises.
	Section = course.Section
	// Exercise is one task for the learner.
	Exercise = course.Exercise
)

// ReadCourse reads the manifests with readFile, which takes a slash-separated name relative to the course root.
// It leaves the validation of exercises to the workshop command.
func ReadCourse(readFile func(name string) ([]byte, error)) (*Course, error) {
	return course.Read(readFile)
}

// Slug returns a title as it is typed in a command, such as "receive-timeout".
func Slug(title string) string { return course.Slug(title) }
