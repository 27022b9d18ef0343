package explore

import (
	"cmp"
	"encoding"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
)

// maxNesting limits how deeply a value is described, which also stops at cycles.
const maxNesting = 12

// messageText returns the text of a message in a trace: the method or the message's type, and its value.
func messageText(method string, message any) string {
	if err, ok := message.(error); ok {
		return "error: " + err.Error()
	}
	return cmp.Or(method, typeName(message)) + " " + describeValue(reflect.ValueOf(message), 0)
}

func describeResult(response any, err error) string {
	switch {
	case err != nil:
		return messageText("", err)
	case response == struct{}{}:
		return "ok"
	}
	return messageText("", response)
}

func typeName(v any) string {
	name := fmt.Sprintf("%T", v)
	return name[strings.LastIndex(name, ".")+1:]
}

// describeValue returns v much as encoding/json would, but with the names of enum values. Package fmt
// would print the addresses of nested pointers, which differ between runs.
func describeValue(v reflect.Value, depth int) string {
	switch {
	case !v.IsValid(), (v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface) && v.IsNil():
		return "null"
	case depth > maxNesting:
		return "…"
	}
	if text, ok := describeItself(v); ok {
		return text
	}
	var parts []string
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		return describeValue(v.Elem(), depth+1)
	case reflect.Struct:
		return "{" + strings.Join(describeFields(v, depth), ",") + "}"
	case reflect.Map:
		for key, value := range v.Seq2() {
			name := strings.Trim(describeValue(key, depth+1), `"`)
			parts = append(parts, `"`+name+`":`+describeValue(value, depth+1))
		}
		slices.Sort(parts)
		return "{" + strings.Join(parts, ",") + "}"
	case reflect.Slice, reflect.Array:
		for _, element := range v.Seq2() {
			parts = append(parts, describeValue(element, depth+1))
		}
		return "[" + strings.Join(parts, ",") + "]"
	case reflect.String:
		return strconv.Quote(v.String())
	case reflect.Func, reflect.Chan, reflect.UnsafePointer:
		return v.Kind().String()
	default:
		return fmt.Sprint(v) // uses an enum's String method
	}
}

// describeItself returns the text of a value that has an encoding of its own.
func describeItself(v reflect.Value) (string, bool) {
	if v.CanAddr() && v.Kind() == reflect.Struct {
		v = v.Addr()
	}
	if !v.CanInterface() {
		return "", false
	}
	switch m := v.Interface().(type) {
	case interface{ AsTime() time.Time }:
		return strconv.Quote(m.AsTime().Format(time.RFC3339Nano)), true
	case json.Marshaler, encoding.TextMarshaler, []byte:
		data, err := json.Marshal(m)
		return string(data), err == nil
	}
	return "", false
}

func describeFields(v reflect.Value, depth int) (parts []string) {
	for f, value := range v.Fields() {
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		switch {
		case name == "-", strings.Contains(options, "omit") && value.IsZero():
		case f.Anonymous && name == "" && value.Kind() == reflect.Struct && value.Type() != reflect.TypeFor[time.Time]():
			parts = append(parts, describeFields(value, depth+1)...)
		case f.IsExported():
			parts = append(parts, strconv.Quote(cmp.Or(name, f.Name))+":"+describeValue(value, depth+1))
		}
	}
	return parts
}
