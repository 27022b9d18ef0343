//go:build unix

package dockerlab_test

import (
	"fmt"
	"net"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/dockerlab"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
)

// composeFails is a case for the fake docker that ends Up after it has saved its state.
const composeFails = `*" up "*) exit 1 ;; `

// started returns a lab that was started with every flag, and the command that starts it.
func started(t *testing.T, cases string) (f *fake, up string) {
	t.Helper()
	f = machine(t, cases+composeFails)
	o := dockerlab.Options{Code: labproc.Mine, Port: port(t), Users: 300, Lookup: "disthash", Forget: true}
	require.Error(t, f.Up(t.Context(), o))
	return f, fmt.Sprintf("go tool workshop lab up -code mine -users 300 -port %d -lookup disthash -forget -project test", o.Port)
}

func TestAdvice_KeepsTheFlags(t *testing.T) {
	f, up := started(t, "")
	ctx := t.Context()
	suggests := func(err error, command string) {
		t.Helper()
		assert.ErrorContains(t, err, strconv.Quote(command))
	}
	const tool = "go tool workshop lab "

	suggests(f.Do(ctx, dockerlab.Kill, "postgres", ""), strings.Replace(up, " -forget", "", 1))
	suggests(f.Do(ctx, dockerlab.Partition, "member-1", ""), tool+"partition member-1 consul -project test")
	suggests(f.Do(ctx, dockerlab.Heal, "member-1", "consul"), tool+"status -project test")
	fixture.Write(t, f.root, "networks-c1", "test_state")
	suggests(f.Do(ctx, dockerlab.Partition, "member-1", "consul"), tool+"heal -project test")

	f.sees(failover())
	_, err := f.Owner(ctx, dockerlab.Watched)
	suggests(err, tool+"status -project test")

	fixture.Write(t, f.root, "ps", "c1|member-1|paused|Up\nc2|member-2|exited|Exited (137)\nc4|client|exited|Exited (1)")
	suggests(f.Do(ctx, dockerlab.Kill, "member-1", ""), tool+"resume member-1 -project test")
	suggests(f.Do(ctx, dockerlab.Restart, "member-1", ""), tool+"resume member-1 -project test")
	suggests(f.Do(ctx, dockerlab.Pause, "member-2", ""), tool+"restart member-2 -project test")
	suggests(f.Do(ctx, dockerlab.Partition, "member-2", "consul"), tool+"restart member-2 -project test")
	suggests(f.Do(ctx, dockerlab.Kill, "member-3", ""), up)
	_, err = f.Report(ctx, start)
	suggests(err, up)

	fixture.Write(t, f.root, dockerlab.Dir+"/test/state.json", "{")
	suggests(f.Predictable(), up)

	require.NoError(t, f.Down(ctx))
	fixture.Write(t, f.root, "ps", "")
	suggests(f.Predictable(), up)
	suggests(f.Do(ctx, dockerlab.Kill, "member-1", ""), up)
	_, err = f.Status(ctx)
	suggests(err, up)
}

func TestAdvice_FewerUsers(t *testing.T) {
	f, up := started(t, `exec*) mkdir $ROOT/asked || { echo "context deadline exceeded"; exit 1; }; cat $ROOT/report ;; `)
	f.sees(failover())
	_, err := f.Check(t.Context())
	assert.ErrorContains(t, err, strings.Replace(up, "-users 300", "-users 200", 1))
}

func TestAdvice_DockerFindsPortInUse(t *testing.T) {
	f := machine(t, `ps*) ;; *" up "*) echo 'port is already allocated' >&2; exit 1 ;;`)
	o := dockerlab.Options{Code: labproc.Mine, Port: port(t), Users: 300}
	assert.ErrorContains(t, f.Up(t.Context(), o), fmt.Sprintf(`"go tool workshop lab up -code mine -users 300 -port %d -project test"`, o.Port))
}

func TestAdvice_SuggestsFreePort(t *testing.T) {
	taken := port(t)
	for _, p := range []int{taken, taken + 10} {
		if listener, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", p)); err == nil {
			defer listener.Close()
		}
	}
	f := machine(t, "ps*) ;;")
	err := f.Up(t.Context(), dockerlab.Options{Code: labproc.Mine, Port: taken, Users: 200})
	require.Error(t, err)
	assert.Regexp(t, `"go tool workshop lab up -code mine -users 200 -port \d+ -project test"`, err.Error())
	assert.NotRegexp(t, fmt.Sprintf(`-port (%d|%d) `, taken, taken+10), err.Error())
}

// An earlier release saved some of the options in its state, and none elsewhere.
func TestAdvice_LabOfEarlierRelease(t *testing.T) {
	f := machine(t, "ps*) echo 'c4|client|exited|Exited (1)' ;;")
	fixture.Write(t, f.root, dockerlab.Dir+"/test/state.json", `{"code": "mine", "port": 8090, "forget": true}`)
	_, err := f.Report(t.Context(), start)
	assert.ErrorContains(t, err, `"go tool workshop lab up -code mine -port 8090 -forget -project test"`)
}

func TestPages_StartTheLearnersCode(t *testing.T) {
	for _, page := range []string{"README.md", "MORE.md"} {
		text, err := os.ReadFile("../../../../chapters/chapter4/11_lab/" + page)
		require.NoError(t, err)
		for _, command := range regexp.MustCompile("go tool workshop lab up[^`\n]*").FindAllString(string(text), -1) {
			assert.Contains(t, command, "-code mine", page)
		}
	}
}
