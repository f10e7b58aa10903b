// Creates sequential nodes at a URL until it is stopped. Prints each status, and how many connections that request opened.
package main

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"os"
	"strings"
)

func main() {
	for {
		opened := 0
		trace := &httptrace.ClientTrace{ConnectStart: func(string, string) { opened++ }}
		request, _ := http.NewRequest("POST", os.Args[1], strings.NewReader(`{"sequential": true}`))
		request.Header = http.Header{
			"Authorization": {"Bearer " + os.Args[2]}, "X-Zabd-Request": {"1"}, "Content-Type": {"application/json"}}
		response, err := http.DefaultClient.Do(request.WithContext(httptrace.WithClientTrace(request.Context(), trace)))
		if err != nil {
			panic(err)
		}
		io.Copy(io.Discard, response.Body)
		response.Body.Close()
		fmt.Fprintln(os.Stderr, response.StatusCode, opened)
	}
}
