package model_test

import "github.com/protocluster/workshop/pkg/protocluster/state"

// These names are newer than the rest of the API that the tests use. To check a release that lacks
// them, replace this file, and ignore the histories that contain "rollback" or "final".
var (
	rollbackOnError = state.RollbackOnError
	markFinal       = state.Final
)
