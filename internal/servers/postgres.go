package servers

import (
	"cmp"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
)

// FindPostgres returns the path of the PostgreSQL server. It tries $POSTGRES_BIN, then PATH,
// then the newest version in Debian's install location. The other PostgreSQL programs are
// in the same directory.
func FindPostgres() (string, error) {
	if runtime.GOOS == "windows" {
		return "", errors.New("running PostgreSQL is not supported on Windows")
	}
	server := os.Getenv("POSTGRES_BIN")
	if server == "" {
		server, _ = exec.LookPath("postgres")
	}
	if server == "" {
		server = newest("/usr/lib/postgresql")
	}
	if server == "" {
		return "", errors.New("postgres was not found in PATH or /usr/lib/postgresql")
	}
	return filepath.EvalSymlinks(server)
}

// newest returns the server with the highest version under dir, or "".
func newest(dir string) string {
	found, _ := filepath.Glob(filepath.Join(dir, "*", "bin", "postgres"))
	if len(found) == 0 {
		return ""
	}
	return slices.MaxFunc(found, func(a, b string) int { return cmp.Compare(version(a), version(b)) })
}

// version returns a server's version from its directory name, such as 15 or 9.6.
func version(server string) float64 {
	number, _ := strconv.ParseFloat(filepath.Base(filepath.Dir(filepath.Dir(server))), 64)
	return number
}
