package dockerlab

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"

	"github.com/protocluster/workshop/cmd/workshop/internal/atomicfile"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
)

// builder builds or pulls the lab's images.
type builder struct {
	course *course.Course
	docker docker
	files  store // holds the build contexts
	log    *Logger
}

// image is a third-party image that the lab can also build locally when it cannot be
// pulled.
type image struct {
	setting    string // environment variable that overrides the image
	pinned     string // the default, as in docker-compose.yml
	substitute string // name of the locally built substitute
	missing    func(root string) error
	build      func(ctx context.Context, b *builder) error
}

func consulImage() image {
	return image{labproc.ConsulImageVariable, labproc.PinnedConsulImage, labproc.LocalConsulImage, withoutConsul, buildConsul}
}

func postgresImage() image {
	return image{"POSTGRES_IMAGE", "postgres:17.12", "protocluster-lab/postgres:latest", withoutPostgres, buildPostgres}
}

// consulProgram returns the static Linux build of Consul that "make images" has found installed, or else the one that it creates.
func consulProgram(root string) string {
	if installed := os.Getenv("STATIC_CONSUL"); installed != "" {
		return installed
	}
	if runtime.GOOS != "linux" {
		return filepath.Join(root, ".bin", "linux", "consul")
	}
	return filepath.Join(root, ".bin", "consul")
}

// Images builds all of the lab's images from files on this machine.
func (l *Lab) Images(ctx context.Context) error {
	arch, err := l.images.arch(ctx)
	if err != nil {
		return err
	}
	if err := l.images.substitute(ctx, consulImage()); err != nil {
		return err
	}
	alone := fmt.Sprintf("%s=%s docker compose up", consulImage().setting, consulImage().substitute)
	if lacks := l.images.substitute(ctx, postgresImage()); lacks != nil {
		l.Log.Printf("%v; %s", lacks, noPostgresNote)
		alone = "MEMBER_STORE= " + alone + " client"
	} else {
		alone = fmt.Sprintf("%s=%s %s", postgresImage().setting, postgresImage().substitute, alone)
	}
	for _, c := range []labproc.Code{labproc.Library, labproc.Solutions} {
		l.Log.Printf("building %s", memberImageName(c))
		if err := l.images.memberImage(ctx, c, nil, arch); err != nil {
			return err
		}
	}
	if _, err = l.project.docker.command(ctx, "tag", memberImageName(labproc.Library), "protocluster-lab/member:latest"); err != nil {
		return err
	}
	l.Log.Printf("use these images with %q or with: %s", l.advice.up(), alone)
	return nil
}

// arch returns the architecture of the Docker host, which may differ from this machine's.
func (b *builder) arch(ctx context.Context) (string, error) {
	return b.docker.command(ctx, "version", "--format", "{{.Server.Arch}}")
}

func (b *builder) has(ctx context.Context, image string) bool {
	_, err := b.docker.command(ctx, "image", "inspect", image)
	return err == nil
}

// choose returns the image to use: the override from the environment, the pinned image or
// the local substitute, in that order. If none is present, it builds or pulls one.
func (b *builder) choose(ctx context.Context, i image) (string, error) {
	asked := os.Getenv(i.setting)
	name := i.pinned
	if asked != "" {
		name = asked
	}
	switch {
	case b.has(ctx, name):
		return name, nil
	case asked == "" && b.has(ctx, i.substitute):
		return i.substitute, nil
	case asked == "" && i.missing(b.course.Root) == nil:
		return i.substitute, b.substitute(ctx, i)
	}
	b.log.Printf("pulling %s", name)
	defer b.log.progress(func() string { return "Docker is pulling the image" })()
	if _, err := b.docker.command(ctx, "pull", "--quiet", name); err != nil {
		if ctx.Err() != nil {
			return "", context.Cause(ctx)
		}
		return "", fmt.Errorf("image %s is not available locally and cannot be pulled; run \"make images\" to build it "+
			"without an image registry", name)
	}
	return name, nil
}

// databaseImage returns the PostgreSQL image, or "" if the lab will run without one. If
// the default image is unavailable, it prints the reason and returns "".
func (b *builder) databaseImage(ctx context.Context, o Options) (string, error) {
	if o.Forget {
		return "", nil
	}
	name, err := b.choose(ctx, postgresImage())
	if err != nil && ctx.Err() == nil && os.Getenv(postgresImage().setting) == "" {
		b.log.Printf("%v; %s", err, noPostgresNote)
		return "", nil
	}
	return name, err
}

// substitute builds the local substitute for i, unless it already exists.
func (b *builder) substitute(ctx context.Context, i image) error {
	if b.has(ctx, i.substitute) {
		return nil
	}
	if err := i.missing(b.course.Root); err != nil {
		return err
	}
	b.log.Printf("building %s", i.substitute)
	return i.build(ctx, b)
}

func withoutConsul(root string) error {
	if _, err := os.Stat(consulProgram(root)); err != nil {
		return fmt.Errorf("cannot build the Consul image without %s; run \"make images\", which builds it first", consulProgram(root))
	}
	return nil
}

func buildConsul(ctx context.Context, b *builder) error {
	dir := b.files.path("image-consul")
	if err := os.MkdirAll(filepath.Join(dir, "data"), 0o755); err != nil {
		return err
	}
	if err := copyFile(consulProgram(b.course.Root), filepath.Join(dir, "consul")); err != nil {
		return err
	}
	defer os.Remove(filepath.Join(dir, "consul")) // large, and no longer needed once it is in the image
	return b.imageOf(ctx, dir, consulImage().substitute, `FROM scratch
ENV PATH=/bin
COPY consul /bin/consul
COPY --chown=100:1000 data /consul/data
USER 100:1000
ENTRYPOINT ["consul"]
`)
}

// imageOf builds an image with dir as the build context.
func (b *builder) imageOf(ctx context.Context, dir, name, dockerfile string) error {
	if err := atomicfile.Write(filepath.Join(dir, "Dockerfile"), []byte(dockerfile)); err != nil {
		return err
	}
	defer b.log.progress(func() string { return "Docker is building the image" })()
	_, err := b.docker.command(ctx, "build", "--quiet", "--tag", name, "--label", "protocluster.lab=true", dir)
	return err
}

func copyFile(from, to string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(to, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o755)
	if err != nil {
		return err
	}
	if _, err := io.Copy(out, in); err != nil {
		_ = out.Close()
		return err
	}
	return out.Close()
}
