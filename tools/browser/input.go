package browser

import (
	"errors"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
)

// A Point is a position in the viewport, in CSS pixels.
type Point struct{ X, Y float64 }

// Mouse presses the left button at start, moves through path, and releases the button. Unlike [Tab.Click],
// it produces the same events as a real mouse.
func (t *Tab) Mouse(start Point, path ...Point) error {
	at := start
	send := func(event input.DispatchMouseEventType) error {
		_, err := chromedp.Call(t.ctx, input.DispatchMouseEvent,
			input.DispatchMouseEventParams{Type: event, X: at.X, Y: at.Y, Button: input.MouseButtonLeft, ClickCount: 1})
		return err
	}
	err := send(input.DispatchMouseEventTypeMousePressed)
	for _, at = range path {
		err = errors.Join(err, send(input.DispatchMouseEventTypeMouseMoved))
	}
	return errors.Join(err, send(input.DispatchMouseEventTypeMouseReleased))
}

// Touch is like [Tab.Mouse], but with a finger.
func (t *Tab) Touch(start Point, path ...Point) error {
	send := func(event input.DispatchTouchEventType, fingers ...*input.TouchPoint) error {
		_, err := chromedp.Call(t.ctx, input.DispatchTouchEvent, input.DispatchTouchEventParams{Type: event, TouchPoints: fingers})
		return err
	}
	err := send(input.DispatchTouchEventTypeTouchStart, &input.TouchPoint{X: start.X, Y: start.Y})
	for _, at := range path {
		err = errors.Join(err, send(input.DispatchTouchEventTypeTouchMove, &input.TouchPoint{X: at.X, Y: at.Y}))
	}
	return errors.Join(err, send(input.DispatchTouchEventTypeTouchEnd))
}

// Paste pastes the clipboard into the element that has the focus.
func (t *Tab) Paste() error {
	_, err := chromedp.Call(t.ctx, input.DispatchKeyEvent,
		input.DispatchKeyEventParams{Type: input.DispatchKeyEventTypeKeyDown, Commands: []string{"paste"}})
	return err
}
