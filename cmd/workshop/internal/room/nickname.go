package room

import (
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
)

// A nickname is a color and an animal, which lets an instructor find a learner
// anonymously. There are more combinations than learners in a room.
var (
	colours = strings.Fields("red orange yellow green teal blue purple pink grey")
	animals = strings.Fields("otter fox owl heron hare badger beaver lynx panda tiger koala falcon dolphin penguin robin swan " +
		"zebra gecko hedgehog squirrel puffin raven deer turtle parrot seal stork bison wolf moose")
	isSeat = regexp.MustCompile(`^seat [1-9]\d{0,2}$`)
)

// MostSeat is the highest valid seat number.
const MostSeat = 999

// Seat returns the nickname for a seat number.
func Seat(number int) string { return fmt.Sprintf("seat %d", number) }

func isSign(sign string) bool {
	colour, animal, _ := strings.Cut(sign, " ")
	return isSeat.MatchString(sign) || slices.Contains(colours, colour) && slices.Contains(animals, animal)
}

// freeSign returns an unused nickname, preferring an unused animal and a rarely used
// color.
func freeSign(taken []string) string {
	used := map[string]int{}
	for _, sign := range taken {
		colour, animal, _ := strings.Cut(sign, " ")
		used[colour]++
		used[animal] += mostLearners
	}
	var free []string
	fewest := math.MaxInt
	for _, animal := range animals {
		for _, colour := range colours {
			sign, uses := colour+" "+animal, used[animal]+used[colour]
			if slices.Contains(taken, sign) || uses > fewest {
				continue
			}
			if uses < fewest {
				free, fewest = nil, uses
			}
			free = append(free, sign)
		}
	}
	return free[rand.IntN(len(free))]
}

// colourOf returns the color in a nickname, or "".
func colourOf(sign string) string {
	if colour, _, _ := strings.Cut(sign, " "); slices.Contains(colours, colour) {
		return colour
	}
	return ""
}
