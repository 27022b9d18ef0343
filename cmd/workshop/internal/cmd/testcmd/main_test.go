package testcmd

import (
	"testing"

	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

func TestMain(m *testing.M) { tooltest.Main(m) }
