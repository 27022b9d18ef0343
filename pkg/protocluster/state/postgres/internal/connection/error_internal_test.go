package connection

import (
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

func verdict(err error) string {
	switch {
	case errors.Is(err, driver.ErrRefused):
		return "refused"
	case errors.Is(err, actor.ErrNotDelivered):
		return "outage"
	}
	return "unknown"
}

// The codes cover every class of errors in PostgreSQL's appendix A.
func TestClassify(t *testing.T) {
	for want, codes := range map[string][]string{
		"refused": {
			"09000", "20000", "21000", "22001", "22021", "22P02", "22P05", "23505", "23514", "27000", "2F000", "38000", "39000", "44000",
			"54000", "54001", "P0001", "P0004",
		},
		"outage": {
			"03000", "0A000", "0B000", "0F001", "0L000", "0P000", "0Z002", "10608", "2200H", "22023", "24000", "25006", "26000", "28000",
			"28P01", "2B000", "2D000", "34000", "3B000", "3D000", "3F000", "40001", "40P01", "42501", "42703", "42883", "42P01", "42P05",
			"42P10", "53100", "53300", "55000", "55P03", "72000", "F0000", "HV000",
		},
		"unknown": {"08006", "08007", "08P01", "40003", "57014", "57P01", "58030", "XX000", "XX001"},
	} {
		for _, code := range codes {
			if got := verdict(Classify(&pgconn.PgError{Severity: "FEHLER", SeverityUnlocalized: "ERROR", Code: code})); got != want {
				t.Errorf("%s in a statement is %s, want %s", code, got, want)
			}
			fatal := &pgconn.PgError{Severity: "FATAL", Code: code}
			if got := verdict(Classify(fatal)); got != "unknown" {
				t.Errorf("%s at the end of a session is %s, want unknown", code, got)
			}
			if got := verdict(notSentError(fatal)); got != "outage" {
				t.Errorf("%s at a login is %s, want outage", code, got)
			}
		}
	}
	wraparound := &pgconn.PgError{Severity: "ERROR", Code: "54000", Routine: "GetNewTransactionId"}
	if got := verdict(Classify(wraparound)); got != "outage" {
		t.Errorf("running out of transaction IDs is %s, want outage", got)
	}
	for file, want := range map[string]string{
		"jsonfuncs.c": "refused", "jsonb.c": "refused", "timestamp.c": "refused", "pl_exec.c": "refused",
		"guc.c": "outage", "guc_funcs.c": "outage",
	} {
		if got := verdict(Classify(&pgconn.PgError{Severity: "ERROR", Code: "22023", File: file})); got != want {
			t.Errorf("an invalid parameter in %s is %s, want %s", file, got, want)
		}
	}
	if got := verdict(Classify(io.ErrUnexpectedEOF)); got != "unknown" {
		t.Errorf("a broken connection is %s, want unknown", got)
	}
}

func TestExplain_BlamesALockOnlyAfterWaitingForOne(t *testing.T) {
	const notAcceptingConnections = "55000"
	for code, want := range map[string]bool{CodeLockTimeout: true, notAcceptingConnections: false} {
		if err := Explain(&pgconn.PgError{Code: code}); strings.Contains(err.Error(), "holds a lock") != want {
			t.Errorf("Explain(%s) = %q, want it to mention a lock: %t", code, err, want)
		}
	}
}
