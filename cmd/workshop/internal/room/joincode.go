package room

import (
	"crypto/rand"
	"fmt"
	"math/big"
	"strings"
)

// words are the words used in join codes. They are easy to spell and to read from a
// distance.
var words = strings.Fields("acorn amber anchor apple arrow autumn bamboo barley basket beach birch bridge button cactus candle canoe " +
	"carpet castle cedar cherry circle clover cloud coconut comet copper coral cotton desert donut dragon eagle ember engine " +
	"falcon feather forest fossil galaxy garden ginger glacier guitar hammer harbor hazel honey island ivory jacket jasmine " +
	"jungle kettle kitten ladder lagoon lantern laurel lemon linen lobster locket magnet mango maple marble meadow melon " +
	"mirror monkey mosaic mountain mustard needle nutmeg ocean olive onion orbit orchid oyster paddle palace paper parsley " +
	"pebble pencil pepper piano pillow pirate planet pocket poppy potato pumpkin puzzle rabbit radish rainbow ribbon river " +
	"rocket saddle salmon sandal silver spider spoon spring summer sunset teapot thunder ticket timber tomato trumpet tulip " +
	"tunnel turnip valley vanilla velvet violin walnut window winter wizard yogurt")

// newJoinCode returns a random join code, such as cedar47. There are about 12,000 codes.
func newJoinCode() string {
	return words[randomInt(len(words))] + fmt.Sprint(10+randomInt(90))
}

// randomInt returns a cryptographically random number in [0, n).
func randomInt(n int) int {
	i, err := rand.Int(rand.Reader, big.NewInt(int64(n)))
	if err != nil {
		return 0 // never fails
	}
	return int(i.Int64())
}

// newID returns a random learner ID.
func newID() string {
	var id [8]byte
	_, _ = rand.Read(id[:]) // never fails
	return fmt.Sprintf("%x", id)
}

// normalizeCode normalizes a join code typed by a learner.
func normalizeCode(word string) string { return strings.ToLower(strings.TrimSpace(word)) }
