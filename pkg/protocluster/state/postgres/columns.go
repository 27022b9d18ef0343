package postgres

import "time"

// columns holds rows in the form that unnest expects: one array per column.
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

func push[T any](c columns, i int, v T) {
	column, _ := c[i].([]T)
	c[i] = append(column, v)
}
