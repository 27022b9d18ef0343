//go:build integration && unix

package main

import (
	"archive/zip"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/process"
	"github.com/protocluster/workshop/internal/process/processtest"
)

// A new user follows the tutorial in an empty directory, with this checkout as the library's
// latest version.
func TestTutorial(t *testing.T) {
	tutorial, err := os.ReadFile("../../docs/tutorial.md")
	require.NoError(t, err)
	quote := func(pattern string) string {
		return regexp.MustCompile(pattern).FindStringSubmatch(string(tutorial))[1]
	}
	publish(t)
	t.Chdir(t.TempDir())
	t.Setenv("MEMBER_API", "127.0.0.1:0")
	call := func(method, url string) string {
		command := quote(`(?m)^\$ (curl localhost:8080/` + method + `(?:.*\\\n)*.*)`)
		return strings.Join(strings.Fields(sh(t, strings.Replace(command, "localhost:8080/", "--noproxy '*' -sS "+url, 1))), "")
	}

	sh(t, quote(`(?m)^(go run \S+@latest.*)`))
	assert.NotContains(t, sh(t, "go mod tidy -diff && cat go.mod"), "replace")
	sh(t, "go test -run TestSchema")
	first, stopFirst := start(t)
	assert.Equal(t, `{"count":"2"}`, call("shop.Cart/Add", first))
	assert.Contains(t, stopFirst(syscall.SIGINT), "left")

	first, stopFirst = start(t)
	second, stopSecond := start(t)
	assert.Equal(t, `{"count":"4"}`, call("shop.Cart/Add", first))
	assert.Equal(t, `{"count":"6"}`, call("shop.Cart/Add", second))
	stopFirst(syscall.SIGKILL)
	assert.Equal(t, `{"count":"8"}`, call("shop.Cart/Add", second))
	assert.Contains(t, stopSecond(syscall.SIGKILL, "member left"), "member left")
	assert.Contains(t, sh(t, "go run . state shop.Cart/ada"), `"tea": 8`)

	proto := strings.NewReplacer("package shop;\n", "package shop;\n"+quote(`(?m)^(import "google.*\n)`),
		"service Cart {\n", "service Cart {\n"+quote(`(?m)^( *rpc Clear.*\n)`)).Replace(sh(t, "cat shoppb/cart.proto"))
	require.NoError(t, os.WriteFile("shoppb/cart.proto", []byte(proto), 0o600))
	for _, name := range []string{"clear.go", "page.go"} {
		require.NoError(t, os.WriteFile(name, []byte(quote("(?s)(// "+name+"\n.*?)```")), 0o600))
	}
	sh(t, `sed -i.old 's/kinds, defaults)/kinds, defaults, service.WithPublicRoutes(routes))/' main.go && go generate && go vet`)
	sh(t, quote("`(TESTKIT_UPDATE_SCHEMA.*?)`"))
	first, _ = start(t)
	assert.Equal(t, "tea:8", call("carts/ada", first))
	assert.Equal(t, "{}", call("shop.Cart/Clear", first))
	assert.Equal(t, `{"items":{}}`, call("shop.Cart/Items", first))
	sh(t, "docker compose config --quiet || docker-compose config --quiet")
}

// sh runs a shell command, and returns its standard output.
func sh(t *testing.T, command string) string {
	t.Helper()
	var stderr bytes.Buffer
	cmd := exec.Command("sh", "-c", command)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	require.NoError(t, err, "%s\n%s%s", command, out, &stderr)
	return string(out)
}

// start runs "go run ." until it is up, and returns its URL. The stop function signals its
// process group, as a terminal does, once it has logged the given messages. It returns all of
// the messages that were logged.
func start(t *testing.T) (url string, stop func(syscall.Signal, ...string) []string) {
	t.Helper()
	var messages []string
	cmd := exec.Command("go", "run", ".")
	cmd.Stderr, cmd.SysProcAttr = os.Stderr, &syscall.SysProcAttr{Setpgid: true}
	cmd.Stdout = process.Lines(func(line []byte) {
		var entry struct{ Msg string }
		assert.NoError(t, json.Unmarshal(line, &entry))
		messages = append(messages, entry.Msg)
	})
	p := processtest.Start(t, cmd)
	stop = func(signal syscall.Signal, after ...string) []string {
		for _, message := range after {
			p.Expect(t.Context(), `"msg":"`+message+`"`)
		}
		if !p.Exited() {
			assert.NoError(t, syscall.Kill(-p.Pid(), signal))
		}
		<-p.Done()
		return messages
	}
	t.Cleanup(func() { stop(syscall.SIGKILL) })

	compiled, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	p.Expect(compiled, `"msg":"up"`)
	return p.Expect(compiled, `"msg":"api".*"url":"(.*?)"`)[1], stop
}

// publish makes the go command fetch this checkout from a proxy in a directory, and other modules from the module cache if it has them.
// It may not, because a project with fewer providers selects other versions. The real caches stay in use, so that dependencies aren't
// compiled again. The version is a hash of the files, because the go command assumes that a version never changes.
func publish(t *testing.T) {
	t.Helper()
	t.Chdir("../..")
	files, hash := map[string][]byte{}, sha256.New()
	require.NoError(t, filepath.WalkDir(".", func(name string, d fs.DirEntry, err error) error {
		if _, notModule := os.Stat(path.Join(name, "go.mod")); name != "." && err == nil && d.IsDir() && (notModule == nil || name[0] == '.') {
			return fs.SkipDir
		}
		if err == nil && d.Type().IsRegular() && name != ".git" {
			files[name], err = os.ReadFile(name)
			fmt.Fprint(hash, name, sha256.Sum256(files[name]))
		}
		return err
	}))
	version := fmt.Sprintf("v0.0.1-test%x", hash.Sum(nil)[:6])
	module := fstest.MapFS{}
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	for name, data := range files {
		f, err := w.CreateHeader(&zip.FileHeader{Name: library + "@" + version + "/" + name})
		require.NoError(t, err)
		_, err = f.Write(data)
		require.NoError(t, err)
	}
	require.NoError(t, w.Close())
	for name, data := range map[string][]byte{
		"list": []byte(version), version + ".info": fmt.Appendf(nil, `{"Version":%q}`, version),
		version + ".mod": files["go.mod"], version + ".zip": archive.Bytes(),
	} {
		module[library+"/@v/"+name] = &fstest.MapFile{Data: data}
	}
	proxy, cache := t.TempDir(), strings.TrimSpace(sh(t, "go env GOMODCACHE"))
	require.NoError(t, os.CopyFS(proxy, module))
	usualProxy := strings.TrimSpace(sh(t, "go env GOPROXY"))
	t.Setenv("GOPROXY", "file://"+proxy+",file://"+cache+"/cache/download,"+usualProxy)
	t.Setenv("GOSUMDB", "off")
	t.Cleanup(func() { // leave no trace of this version in the module cache
		sh(t, fmt.Sprintf(`cd '%s' && chmod -R u+w %[2]s@%[3]s && rm -r %[2]s@%[3]s cache/download/%[2]s/@v/%[3]s.* cache/download/%[2]s/@v/list`,
			cache, library, version))
	})
}
