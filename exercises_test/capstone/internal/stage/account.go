package stage

import (
	"fmt"

	"github.com/protocluster/workshop/chapters/capstone/crowd"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// itemize adds the amounts of the first account that doesn't balance to f. It leaves a failure with an
// unfinished purchase unchanged, because that money is still in transit.
func itemize(f *story.Failure, r crowd.Report) {
	if f == nil || len(r.Unbalanced) == 0 || r.Unfinished > 0 {
		return
	}
	a := r.Unbalanced[0]
	f.Happened += fmt.Sprintf(" In detail, %s deposited %s, was charged %s by card, has %s in credit left, and has %s in seats.",
		a.Customer, crowd.Dollars(a.Deposited), crowd.Dollars(a.Charged), crowd.Dollars(a.Credit), crowd.Dollars(a.Seats))
}

// Imbalance returns what the amounts of an audit imply, and the section of Payments that has the rule. It returns
// empty strings if they are ambiguous. It assumes that all deposits came before the purchases.
func Imbalance(r crowd.Report) (lesson, read string) {
	if len(r.Unbalanced) == 0 || r.Unfinished > 0 || r.SoldTwice > 0 {
		return "", ""
	}
	a := r.Unbalanced[0]
	share := min(a.Deposited, a.Seats) // of the price, which the wallet should pay
	switch rightCharge, rightCredit := a.Charged == a.Seats-share, a.Credit == a.Deposited-share; {
	case a.Seats == 0 && a.Charged > 0:
		return "The card was charged, but no seat was sold. A successful charge must end with the seat SOLD.", "charging-the-card"
	case rightCharge && a.Credit == a.Deposited:
		return "The card paid only what the credit didn't cover, but the wallet still has all of that credit. It was never deducted, " +
			"or it was given back. Check that the purchase changes the wallet's stored state, and not a copy of it.", "the-wallet"
	case rightCharge:
		return fmt.Sprintf("The card was charged the right amount, but the wallet should have %s left.",
			crowd.Dollars(a.Deposited-share)), "the-wallet"
	case rightCredit && a.Charged == 0:
		return "The seat was sold, but the card never paid its part.", "charging-the-card"
	case rightCredit:
		return fmt.Sprintf("The wallet has the right balance, but the card should have paid %s, which is what the credit didn't cover.",
			crowd.Dollars(a.Seats-share)), "the-wallet"
	}
	return "", ""
}
