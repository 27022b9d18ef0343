// Package whole stands for your member of Whole cluster. With -tags=reference it stands for the reference solution, and with
// -tags=parts for the member that is made of your parts.
package whole
