package dockerlab

import (
	"archive/tar"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/protocluster/workshop/internal/servers"
)

// PostgreSQL is dynamically linked, so its image contains the locally installed files
// plus the shared libraries that ldd lists.

// postgresFolder returns the directory of the installed PostgreSQL binaries, or "" if
// there is none.
func postgresFolder() string {
	server, err := servers.FindPostgres()
	if err != nil {
		return ""
	}
	return filepath.Dir(server)
}

// noPostgresNote explains the effect of running without PostgreSQL.
const noPostgresNote = "the lab works without PostgreSQL, but users lose their visit counts when they are deactivated"

func withoutPostgres(string) error {
	if runtime.GOOS != "linux" || postgresFolder() == "" {
		return errors.New("cannot build the PostgreSQL image because PostgreSQL is not installed; install it, for " +
			"example with \"apt-get install postgresql\", and run \"make images\"")
	}
	return nil
}

// postgresStart initializes the database if necessary and starts the server, as the
// official image does. It trusts every connection because only members are on its
// network.
const postgresStart = `[ -s $PGDATA/PG_VERSION ] || {
	initdb --username=postgres --auth=trust --encoding=UTF8 --no-locale --no-sync --no-instructions &&
	echo 'host all postgres samenet trust' >>$PGDATA/pg_hba.conf
} && exec postgres -c listen_addresses='*'`

// buildPostgres imports the files as a single layer, which is ten times faster than using
// a Dockerfile.
func buildPostgres(ctx context.Context, b *builder) error {
	bin := postgresFolder()
	files, err := postgresFiles(ctx, bin)
	if err != nil {
		return fmt.Errorf("cannot build an image from the PostgreSQL in %s: %w", bin, err)
	}
	command, err := json.Marshal([]string{"/bin/sh", "-c", postgresStart})
	if err != nil {
		return err
	}
	r, w := io.Pipe()
	defer r.Close()
	go func() { w.CloseWithError(pack(w, files)) }()
	args := []string{"import"}
	for _, change := range []string{
		"ENV PATH=" + bin + ":/bin", "ENV PGDATA=" + postgresData, "USER 999:999", "CMD " + string(command), "LABEL protocluster.lab=true",
	} {
		args = append(args, "--change", change)
	}
	_, err = b.docker.feed(ctx, r, append(args, "-", postgresImage().substitute)...)
	return err
}

// postgresData is the data directory inside the image.
const postgresData = "/var/lib/postgresql/data"

// postgresFiles returns the files needed to run the server installed in bin.
func postgresFiles(ctx context.Context, bin string) ([]string, error) {
	folders, err := exec.CommandContext(ctx, filepath.Join(bin, "pg_config"), "--pkglibdir", "--sharedir").Output()
	if err != nil {
		return nil, fmt.Errorf("pg_config: %w", err)
	}
	modules, share, _ := strings.Cut(strings.TrimSpace(string(folders)), "\n")
	files := []string{
		filepath.Join(bin, "postgres"), filepath.Join(bin, "initdb"), filepath.Join(bin, "pg_isready"), "/bin/sh",
		filepath.Join(modules, "plpgsql.so"), filepath.Join(modules, "dict_snowball.so"),
	}
	libraries, err := exec.CommandContext(ctx, "ldd", files...).Output()
	if err != nil {
		return nil, fmt.Errorf("ldd: %w", err)
	}
	for word := range strings.FieldsSeq(string(libraries)) {
		if strings.HasPrefix(word, "/") && !strings.HasSuffix(word, ":") {
			files = append(files, word)
		}
	}
	err = filepath.WalkDir(share, func(file string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && entry.Name() == "man":
			return fs.SkipDir
		case entry.Type().IsRegular():
			files = append(files, file)
		}
		return nil
	})
	slices.Sort(files)
	return slices.Compact(files), err
}

// pack writes a tar archive containing files at their original paths, plus the user and
// directories that the server needs.
func pack(w io.Writer, files []string) error {
	p := packer{tar.NewWriter(w), make(map[string]bool)}
	for _, path := range files {
		if err := p.file(path); err != nil {
			return err
		}
	}
	const users = "postgres:x:999:999::/:/bin/sh\n"
	return errors.Join(
		p.put("/etc/passwd", 0o644, int64(len(users)), strings.NewReader(users)),
		p.folder(postgresData, 0o700, 999),
		// Mounts inherit the permissions of these directories.
		p.folder("/tmp", 0o1777, 0), p.folder("/var/run/postgresql", 0o1777, 0),
		p.folder("/usr/share/zoneinfo", 0o755, 0), // the server requires the directory, though UTC needs no file
		p.archive.Close(),
	)
}

// packer writes files to an archive, each preceded by its parent directories.
type packer struct {
	archive *tar.Writer
	folders map[string]bool // directories already written
}

func (p *packer) folder(path string, mode int64, owner int) error {
	if path == "/" || p.folders[path] {
		return nil
	}
	p.folders[path] = true
	if err := p.folder(filepath.Dir(path), 0o755, 0); err != nil {
		return err
	}
	return p.archive.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: path[1:] + "/", Mode: mode, Uid: owner, Gid: owner})
}

// file adds a local file to the archive, following symbolic links.
func (p *packer) file(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	return p.put(path, int64(info.Mode().Perm()), info.Size(), file)
}

func (p *packer) put(path string, mode, size int64, content io.Reader) error {
	if err := p.folder(filepath.Dir(path), 0o755, 0); err != nil {
		return err
	}
	if err := p.archive.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: path[1:], Mode: mode, Size: size}); err != nil {
		return err
	}
	_, err := io.Copy(p.archive, content)
	return err
}
