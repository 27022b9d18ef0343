package process_test

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/process"
)

const roleVariable = "PROCESS_TEST_ROLE"

func TestMain(m *testing.M) {
	switch os.Getenv(roleVariable) {
	case "wrapper":
		cmd := commandAs("wrapped", os.Args[1])
		cmd.Stdout = os.Stdout
		fmt.Println(cmd.Run())
	case "wrapped": // holds a connection to the test for as long as it lives
		if conn, err := net.Dial("tcp", os.Args[1]); err == nil {
			_, _ = io.Copy(io.Discard, conn)
		}
	default:
		m.Run()
	}
}

func commandAs(role, address string) *exec.Cmd {
	cmd := exec.Command(os.Args[0], address)
	cmd.Env = append(os.Environ(), roleVariable+"="+role)
	return cmd
}

func TestStartTree_EndsTheWrappedProgram(t *testing.T) {
	for name, end := range map[string]func(*process.Process){
		"Kill":             (*process.Process).Kill,
		"the wrapper dies": func(p *process.Process) { _ = p.Signal(os.Kill) },
	} {
		t.Run(name, func(t *testing.T) {
			deadline := time.Now().Add(time.Minute)
			listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
			require.NoError(t, err)
			defer listener.Close()
			require.NoError(t, listener.SetDeadline(deadline))
			p, err := process.StartTree(commandAs("wrapper", listener.Addr().String()))
			require.NoError(t, err)
			defer p.Kill()
			conn, err := listener.Accept()
			require.NoError(t, err)
			defer conn.Close()
			require.NoError(t, conn.SetDeadline(deadline))

			end(p)
			_, err = io.ReadAll(conn)
			require.NotErrorIs(t, err, os.ErrDeadlineExceeded, "the wrapped program is still running")
		})
	}
}
