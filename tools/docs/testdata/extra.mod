// The modules that only documents import. They aren't in go.mod, which would upgrade them in every service.
// Choose versions that raise nothing in go.mod, and put their checksums in extra.sum.
require (
	github.com/mfridman/interpolate v0.0.2 // indirect
	github.com/pressly/goose/v3 v3.27.0
	github.com/sethvargo/go-retry v0.3.0 // indirect
)
