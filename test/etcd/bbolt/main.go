// Command bbolt verifies a file from Quorate's bbolt writer with the real bbolt.
//
//	bbolt FILE COUNT
//
// The bucket "key" must hold the zero-padded numbers from 0 to COUNT-1. For each deletion pattern, the command takes a
// copy of the file, checks it, deletes keys as an etcd compaction does, and defragments it.
package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"slices"
	"strconv"

	bolt "go.etcd.io/bbolt"
)

var bucket = []byte("key")

// Each pattern says whether to delete key n of count. bbolt rebalances a page only when a commit leaves it nearly
// empty, so the patterns empty single pages at both ends of the tree, and many pages at once.
var patterns = map[string]func(n, count int) bool{
	"the last key":    func(n, count int) bool { return n == count-1 },
	"the first key":   func(n, _ int) bool { return n == 0 },
	"the last third":  func(n, count int) bool { return n >= count*2/3 },
	"every other key": func(n, _ int) bool { return n%2 == 1 },
	"all keys":        func(int, int) bool { return true },
}

func main() {
	path := os.Args[1]
	count := must(strconv.Atoi(os.Args[2]))
	content := must(os.ReadFile(path))
	for name, deletes := range patterns {
		log.SetPrefix("deleting " + name + ": ")
		check(os.WriteFile(path+".copy", content, 0o600))
		exercise(path+".copy", count, deletes)
	}
	fmt.Println("ok")
}

func exercise(path string, count int, deletes func(n, count int) bool) {
	db := open(path)
	defer discard(db)
	var all, kept []int
	for n := range count {
		all = append(all, n)
		if !deletes(n, count) {
			kept = append(kept, n)
		}
	}
	keys := verify(db, all)
	check(db.Update(func(tx *bolt.Tx) (err error) {
		for n, key := range keys {
			if deletes(n, count) {
				err = errors.Join(err, tx.Bucket(bucket).Delete(key))
			}
		}
		return err
	}))
	verify(db, kept)

	defragmented := open(path + ".defragmented")
	defer discard(defragmented)
	check(bolt.Compact(defragmented, db, 0))
	verify(defragmented, kept)
}

// verify runs bbolt's consistency check, compares the keys with the expected numbers, and returns the keys.
func verify(db *bolt.DB, expected []int) (keys [][]byte) {
	var found []int
	check(db.View(func(tx *bolt.Tx) (err error) {
		for problem := range tx.Check() {
			err = errors.Join(err, problem)
		}
		return errors.Join(err, tx.Bucket(bucket).ForEach(func(key, _ []byte) error {
			keys = append(keys, slices.Clone(key))
			found = append(found, must(strconv.Atoi(string(key))))
			return nil
		}))
	}))
	if !slices.Equal(found, expected) {
		log.Fatalf("found keys %v, expected %v", found, expected)
	}
	return keys
}

func open(path string) *bolt.DB {
	return must(bolt.Open(path, 0o600, &bolt.Options{NoSync: true, NoGrowSync: true}))
}

func discard(db *bolt.DB) {
	path := db.Path()
	check(errors.Join(db.Close(), os.Remove(path)))
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
