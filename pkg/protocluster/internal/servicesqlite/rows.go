package servicesqlite

import (
	"database/sql/driver"
	"strings"
	"time"
)

// rows returns a time.Time for columns of types such as timestamptz and timestamp(3). The driver does so only for types that
// are named exactly date, datetime or timestamp.
type rows struct {
	driverRows

	timestamps []int // indexes of columns
}

type driverRows interface {
	driver.RowsColumnTypeDatabaseTypeName
	driver.RowsColumnTypeLength
	driver.RowsColumnTypeNullable
	driver.RowsColumnTypePrecisionScale
	driver.RowsColumnTypeScanType
}

func withTimes(r driver.Rows) driver.Rows {
	typed, ok := r.(driverRows)
	if !ok {
		return r
	}
	var timestamps []int
	for i := range r.Columns() {
		if strings.HasPrefix(typed.ColumnTypeDatabaseTypeName(i), "TIMESTAMP") {
			timestamps = append(timestamps, i)
		}
	}
	return &rows{typed, timestamps}
}

func (r *rows) Next(values []driver.Value) error {
	if err := r.driverRows.Next(values); err != nil {
		return err
	}
	for _, i := range r.timestamps {
		if text, ok := values[i].(string); ok {
			values[i] = timeOrText(text)
		}
	}
	return nil
}

// timeOrText parses a time that the driver, SQLite or PostgreSQL has formatted.
//
// A program may have stored another format, which it scans into a string and compares. Package sql would format the time as
// RFC 3339, so such text is parsed only if that leaves it unchanged.
func timeOrText(text string) driver.Value {
	for _, layout := range []string{time.DateTime + "Z07:00", time.DateTime, time.DateTime + "Z07"} {
		if t, err := time.ParseInLocation(layout, text, time.UTC); err == nil {
			return t
		}
	}
	if t, err := time.Parse(time.RFC3339, text); err == nil && t.Format(time.RFC3339Nano) == text {
		return t
	}
	return text
}
