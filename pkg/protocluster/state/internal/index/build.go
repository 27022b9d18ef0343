package index

import (
	"crypto/rand"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"sync"
)

// This file identifies the build of the running program. An index's keys come from the application's Keys function, so after a new
// build is deployed, the entries may be out of date, and repair.go rewrites them.

// buildFingerprint returns a fingerprint of this program. Keys may call any code, so only the whole executable shows that it is unchanged.
// If that cannot be read, every start counts as a new build.
//
//nolint:gochecknoglobals // it is a constant of the process, and takes too long to compute for each index
var buildFingerprint = sync.OnceValue(func() string {
	path, _ := os.Executable()
	for _, name := range []string{"/proc/self/exe", path} { // a deployment may have replaced the file at path
		if sum, err := checksum(name); err == nil {
			return sum
		}
	}
	return rand.Text()
})

func checksum(name string) (string, error) {
	f, err := os.Open(name)
	if err != nil {
		return "", err
	}
	defer f.Close()

	sum := crc32.NewIEEE()
	size, err := io.Copy(sum, f)
	return fmt.Sprintf("%08x-%d", sum.Sum32(), size), err
}
