package variant

import (
	"fmt"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/patch"
)

// AfterRounds returns the sources that result from making edits to e's stub, keyed by file name.
func AfterRounds(e *course.Exercise, edits []course.Edit) (map[string][]byte, error) {
	files, err := Stubs(e)
	if err != nil {
		return nil, err
	}
	for i, edit := range edits {
		text, err := patch.Apply(string(files[edit.File]), edit.Patch)
		if err != nil {
			return nil, fmt.Errorf("the patch for round %d in %s does not apply to %s: %w", i+1, e.RoundsPage(), edit.File, err)
		}
		files[edit.File] = []byte(text)
	}
	return files, nil
}

// Rounds selects the result of [AfterRounds] for e.
func (p *Plan) Rounds(e *course.Exercise, edits []course.Edit) error {
	sources, err := AfterRounds(e, edits)
	if err != nil {
		return err
	}
	files := map[string]string{}
	for name, text := range sources {
		files[name] = e.Path(Cache, "rounds", e.Chapter().Dir, e.Dir, fmt.Sprint(len(edits)), name)
		if err := keep(files[name], text); err != nil {
			return err
		}
	}
	return p.put(e, files)
}
