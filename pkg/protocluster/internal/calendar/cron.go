package calendar

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	cron "github.com/netresearch/go-cron"
)

const (
	// syntax is that of a crontab, with the extensions for the last or nth day of a month.
	syntax = cron.Minute | cron.Hour | cron.Dom | cron.Month | cron.Dow | cron.DowOrDom | cron.Descriptor |
		cron.Extended | cron.LenientSteps
	// searchYears is how far ahead to look for a match. It is enough even for the fifth Monday of February.
	searchYears = 40
)

// parseCron returns the times that expression matches in UTC.
func parseCron(expression string) (cron.Schedule, error) {
	if strings.Contains(expression, "TZ=") || strings.Contains(expression, "@every") {
		return nil, fmt.Errorf("the cron expression %.100q holds a zone or an interval; "+
			"put the zone in Calendar.Zone, or schedule the call with an interval", expression)
	}
	expanded, err := expandRanges(expression, field.checkBounds)
	if err != nil { // see Calendar.CheckStored
		expanded, _ = expandRanges(expression, field.expandStored) // which never fails
	}
	times, err := cron.MustNewParser(syntax).WithMaxSearchYears(searchYears).Parse("TZ=UTC " + expanded)
	if err != nil {
		return nil, invalidCron(expression, err)
	}
	return times, nil
}

func invalidCron(expression string, why error) error {
	return fmt.Errorf(`invalid cron expression %.100q: %.200w; give the minute, hour, day, month and weekday, as in "0 9 1 * *"`,
		expression, why)
}

func matchesEveryHour(times cron.Schedule) bool {
	const allHours = 1<<24 - 1
	spec, ok := times.(*cron.SpecSchedule)
	return ok && spec.Hour&allHours == allHours
}

// A field describes one of the five fields of a cron expression.
type field struct {
	name        string
	first, last int
	names       string // of the values, from the first on
}

// expandRanges replaces each item of expression with the list that expand returns for it, which may be empty.
func expandRanges(expression string, expand func(f field, item string) (string, error)) (string, error) {
	fields := [...]field{
		{"minute", 0, 59, ""},
		{"hour", 0, 23, ""},
		{"day", 1, 31, ""},
		{"month", 1, 12, "jan feb mar apr may jun jul aug sep oct nov dec"},
		{"weekday", 0, 7, "sun mon tue wed thu fri sat"},
	}
	lists := strings.Fields(expression)
	for i, list := range lists[:min(len(lists), len(fields))] {
		items := strings.Split(list, ",")
		for j, item := range items {
			var err error
			if items[j], err = expand(fields[i], item); err != nil {
				return "", err
			}
		}
		lists[i] = cmp.Or(strings.Join(items, ","), "*") // without days, the weekdays decide, and the reverse
	}
	return strings.Join(lists, " "), nil
}

// checkBounds returns item unchanged, or an error if it is a range whose ends are outside the field.
func (f field) checkBounds(item string) (string, error) {
	span, _, _ := strings.Cut(item, "/")
	from, to, ok := f.parseRange(span)
	if !ok {
		return item, nil
	}
	for _, n := range []int{from, to} {
		if n < f.first || n > f.last {
			return "", fmt.Errorf("the %s %d is not between %d and %d", f.name, n, f.first, f.last)
		}
	}
	return item, nil
}

// expandStored replaces a range that wraps around and is out of bounds, such as the hours 24-6, with the values that it had in the
// releases that accepted it. The cron library rejects it.
func (f field) expandStored(item string) (string, error) {
	span, stepText, hasStep := strings.Cut(item, "/")
	from, to, ok := f.parseRange(span)
	isRange := ok && (hasStep || strings.Contains(span, "-"))
	if wrapsOutOfBounds := from > to && (from > f.last || to < f.first); !isRange || !wrapsOutOfBounds {
		return item, nil
	}

	step, _ := strconv.Atoi(stepText) // a stored one is valid
	size := f.last - f.first + 1
	var values []string
	for n := from; n <= to+size; n += max(step, 1) {
		values = append(values, strconv.Itoa(f.first+(n-f.first)%size))
	}
	return strings.Join(values, ","), nil
}

// parseRange returns the ends of a range that may have a step. In that position, a single value extends to the end of the field.
func (f field) parseRange(span string) (from, to int, ok bool) {
	if span == "*" {
		return f.first, f.last, true
	}
	fromText, toText, hasEnd := strings.Cut(span, "-")
	if from, ok = f.parseValue(fromText); !ok || !hasEnd {
		return from, f.last, ok
	}
	to, ok = f.parseValue(toText)
	return from, to, ok
}

func (f field) parseValue(text string) (n int, ok bool) {
	if i := slices.Index(strings.Fields(f.names), strings.ToLower(text)); i >= 0 {
		return f.first + i, true
	}
	n, err := strconv.Atoi(text)
	return n, err == nil
}
