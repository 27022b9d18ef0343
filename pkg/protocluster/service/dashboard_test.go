package service

import (
	"fmt"
	"io"
	"strings"
	"testing"
)

func TestConfig_DashboardNeedsLoopbackOrToken(t *testing.T) {
	const token = "sixteen bytes or more"
	rows := []struct {
		name string
		args []string
		env  map[string]string
		want string
	}{
		{"none", nil, nil, ""},
		{"loopback", []string{"-dashboard", "127.0.0.1:8080", "-dashboard-names"}, nil, ""},
		{"all interfaces", []string{"-dashboard", ":8080"}, nil, "-dashboard and -dashboard-token: dashboard: :8080 is reachable from other machines"},
		{"all interfaces with a token", []string{"-dashboard", ":8080", "-dashboard-token", token}, nil, ""},
		{"all interfaces with a token from the environment", []string{"-dashboard", ":8080"}, map[string]string{"MEMBER_DASHBOARD_TOKEN": token}, ""},
		{"short token", []string{"-dashboard", "127.0.0.1:8080", "-dashboard-token", "x"}, nil, "use at least 16"},
		{"reports", []string{"-dashboard-reports", "-dashboard-token", token}, nil, ""},
		{"token without reports", []string{"-dashboard-token", token, "-dashboard-reports=false"}, nil, "remove -dashboard-reports=false, or add -dashboard 127.0.0.1:8080"},
		{"names without reports", []string{"-dashboard-names", "-dashboard-reports=false"}, nil, "remove -dashboard-reports=false, or add -dashboard 127.0.0.1:8080"},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			c, err := parse(row.args, environment(row.env), io.Discard)
			if err != nil {
				t.Fatal(err)
			}
			_, err = c.clusterConfig(t.Context())
			if (err != nil) != (row.want != "") || !strings.Contains(fmt.Sprint(err), row.want) && err != nil {
				t.Errorf("error = %v, want it to contain %q", err, row.want)
			}
			if strings.Contains(fmt.Sprint(err), token) {
				t.Errorf("error reveals the token: %v", err)
			}
		})
	}
}
