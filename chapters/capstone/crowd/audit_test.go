package crowd_test

import (
	"context"
	"errors"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/chapters/capstone/crowd"
	"github.com/protocluster/workshop/chapters/capstone/theater"
)

// In each row, Ann has deposited $20, her purchase of seat 7 was accepted, and her wallet is empty.
func TestAudit(t *testing.T) {
	rows := []struct {
		name, owner string
		status      theater.Status
		charged     map[string]int64
		want        string
	}{
		{"balanced", "ann", theater.Status_SOLD, map[string]int64{"ann": 30_00}, "sold: 1, sold twice: 0, unfinished: 0, money lost: $0.00, unpaid: $0.00"},
		{"sold twice", "bob", theater.Status_SOLD, map[string]int64{"ann": 30_00, "bob": 50_00}, "sold: 1, sold twice: 1, unfinished: 0, money lost: $50.00, unpaid: $0.00"},
		{"charged twice", "ann", theater.Status_SOLD, map[string]int64{"ann": 60_00}, "sold: 1, sold twice: 0, unfinished: 0, money lost: $30.00, unpaid: $0.00"},
		{"never charged", "ann", theater.Status_SOLD, nil, "sold: 1, sold twice: 0, unfinished: 0, money lost: $0.00, unpaid: $30.00"},
		{"stuck", "ann", theater.Status_PAYING, nil, "sold: 0, sold twice: 0, unfinished: 1, money lost: $20.00, unpaid: $0.00"},
	}
	for _, row := range rows {
		c := crowd.New(func(_ context.Context, _, _, _ string, _, reply proto.Message) error {
			if seats, ok := reply.(*theater.SeatMap); ok {
				seats.Taken = []*theater.Seat{{Number: 7, Status: row.status, Customer: row.owner}}
			}
			return nil
		})
		if err := errors.Join(c.Deposit(t.Context(), "ann", 20_00), c.Buy(t.Context(), "hamlet", "ann", 7, "4242")); err != nil {
			t.Fatal(err)
		}
		r, err := c.Audit(t.Context(), row.charged)
		if err != nil || r.String() != row.want || (len(r.Findings) == 0) != (row.name == "balanced") {
			t.Errorf("%s: Audit = %v, %v, with findings %q; want %s", row.name, r, err, r.Findings, row.want)
		}
		want := crowd.Account{Customer: "ann", Deposited: 20_00, Charged: 60_00, Seats: 50_00}
		if row.name == "charged twice" && (len(r.Unbalanced) != 1 || r.Unbalanced[0] != want) {
			t.Errorf("%s: the unbalanced accounts are %+v, want %+v", row.name, r.Unbalanced, want)
		}
	}
}
