package postgres

import (
	"reflect"
	"time"
)

// This file passes many rows to one statement. Each column becomes an array parameter, which the SQL function unnest turns back
// into rows.

// columns contains rows in the form that unnest expects: a pointer to one array per column.
//
// A statement with many columns should unnest each in a select list. In a FROM clause, the server would set up a
// tuple store for each, which costs more than the rest of a small batch.
type columns []any

// add appends a row. Each column must have the same type in every row.
func (c *columns) add(values ...any) {
	if *c == nil {
		*c = make(columns, len(values))
	}

	for i, v := range values {
		switch v := v.(type) {
		case string:
			push(*c, i, v)
		case *string:
			push(*c, i, v)
		case []byte:
			push(*c, i, v)
		case int64:
			push(*c, i, v)
		case int32:
			push(*c, i, v)
		case bool:
			push(*c, i, v)
		case time.Time:
			push(*c, i, v)
		case *time.Time:
			push(*c, i, v)
		}
	}
}

// push appends v to column i, which it creates if this is the first row.
func push[T any](c columns, i int, v T) {
	column, ok := c[i].(*[]T)
	if !ok {
		column = new(make([]T, 0, 8))
		c[i] = column
	}
	*column = append(*column, v)
}

// onlyRow returns the values of c, each of whose columns must have exactly one.
func (c columns) onlyRow() []any {
	values := make([]any, len(c))
	for i, column := range c {
		values[i] = reflect.ValueOf(column).Elem().Index(0).Interface()
	}
	return values
}
