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
	colors  = strings.Fields("red orange yellow green teal blue purple pink grey")
	animals = strings.Fields("otter fox owl heron hare badger beaver lynx panda tiger koala falcon dolphin penguin robin swan " +
		"zebra gecko hedgehog squirrel puffin raven deer turtle parrot seal stork bison wolf moose")
	isSeat = regexp.MustCompile(`^seat [1-9]\d{0,2}$`)
)

// MaxSeat is the highest valid seat number.
const MaxSeat = 999

// Seat returns the nickname for a seat number.
func Seat(number int) string { return fmt.Sprintf("seat %d", number) }

func isNickname(sign string) bool {
	color, animal, _ := strings.Cut(sign, " ")
	return isSeat.MatchString(sign) || slices.Contains(colors, color) && slices.Contains(animals, animal)
}

// freeNickname returns an unused nickname, preferring an unused animal and a rarely used
// color.
func freeNickname(taken []string) string {
	used := map[string]int{}
	for _, sign := range taken {
		color, animal, _ := strings.Cut(sign, " ")
		used[color]++
		used[animal] += maxLearners
	}
	var free []string
	fewest := math.MaxInt
	for _, animal := range animals {
		for _, color := range colors {
			sign, uses := color+" "+animal, used[animal]+used[color]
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

// colorOf returns the color in a nickname, or "".
func colorOf(sign string) string {
	if color, _, _ := strings.Cut(sign, " "); slices.Contains(colors, color) {
		return color
	}
	return ""
}
