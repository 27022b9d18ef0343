package service

import (
	"fmt"
	"runtime"
	"runtime/debug"
)

// version describes the module version, Go version and platform of this binary.
func version() string {
	built := "(devel)"
	if info, ok := debug.ReadBuildInfo(); ok && info.Main.Version != "" {
		built = info.Main.Version
	}
	return fmt.Sprintf("%s, %s, %s/%s", built, runtime.Version(), runtime.GOOS, runtime.GOARCH)
}
