package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"strconv"
	"strings"
)

// The most items that Quorate returns in a page.
const maxHTTPPageKeys = 10_000

// One worker's client of Quorate's HTTP API. Like the gRPC client, it sends to the members in turn.
type httpStore struct {
	client *http.Client
	urls   []string
	sent   int
	body   bytes.Buffer
}

func newHTTPStore() *httpStore {
	transport := &http.Transport{TLSClientConfig: tlsConfig(), DisableCompression: true}
	return &httpStore{client: &http.Client{Transport: transport}, urls: strings.Split(*endpoints, ",")}
}

func (s *httpStore) get(key string) {
	s.call("GET", "/v1/kv/"+key, "", nil)
}

// It decodes only the fields after the items. Decoding all would take the CPU from the members.
func (s *httpStore) list(from, to string, limit int) (keys int) {
	if limit == 0 {
		limit = maxHTTPPageKeys
	}
	for query := "from=" + from + "&to=" + to; ; {
		body := s.call("GET", fmt.Sprintf("/v1/kv?limit=%d&%s", limit, query), "", nil)
		keys += bytes.Count(body, []byte(`{"key":`))
		page := decode[struct{ Cursor string }](append([]byte("{"), body[bytes.LastIndex(body, []byte(`"count":`)):]...))
		if page.Cursor == "" {
			return keys
		}
		query = "cursor=" + page.Cursor
	}
}

func (s *httpStore) put(key, value string) {
	s.call("PUT", "/v1/kv/"+key, value, nil)
}

func (s *httpStore) putAll(keys []string, value string) {
	var puts []string
	for _, key := range keys {
		puts = append(puts, `{"put":{"key":"`+key+`","value":"`+value+`"}}`)
	}
	s.call("POST", "/v1/txn", `{"then":[`+strings.Join(puts, ",")+`]}`, nil)
}

func (s *httpStore) compareAndPut(key string, modRevision int64, value string) int64 {
	condition := http.Header{"If-Match": {fmt.Sprintf(`"%d"`, modRevision)}}
	return decode[struct{ Revision int64 }](s.call("PUT", "/v1/kv/"+key, value, condition)).Revision
}

func (s *httpStore) deletePrefix(prefix string) int {
	return decode[struct{ Deleted int }](s.call("DELETE", "/v1/kv?prefix="+prefix, "", nil)).Deleted
}

func (s *httpStore) watch(prefix string, onRevision func(int64)) {
	lines := bufio.NewScanner(s.send("GET", "/v1/watch?prev=true&prefix="+prefix, "", nil))
	go func() {
		for lines.Scan() {
			if id, isID := bytes.CutPrefix(lines.Bytes(), []byte("id: ")); isID {
				onRevision(must(strconv.ParseInt(string(id), 10, 64)))
			}
		}
		log.Fatalf("the watch ended: %v", lines.Err())
	}()
}

// Returns the response's body, which the next call overwrites.
func (s *httpStore) call(method, path, body string, header http.Header) []byte {
	response := s.send(method, path, body, header)
	defer response.Close()
	s.body.Reset()
	must(s.body.ReadFrom(response))
	return s.body.Bytes()
}

func (s *httpStore) send(method, path, body string, header http.Header) io.ReadCloser {
	s.sent++
	request := must(http.NewRequest(method, s.urls[s.sent%len(s.urls)]+path, strings.NewReader(body)))
	if header != nil {
		request.Header = header
	}
	response := must(s.client.Do(request))
	if response.StatusCode != http.StatusOK {
		log.Fatalf("%s %s: %s %s", method, path, response.Status, must(io.ReadAll(response.Body)))
	}
	return response.Body
}

func decode[T any](text []byte) (value T) {
	check(json.Unmarshal(text, &value))
	return value
}
