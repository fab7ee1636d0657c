// Package rocksdb is a read-only parser for RocksDB directories: the MANIFEST, SST files, blob
// files and write-ahead logs (WALs), as left by a stopped or killed process or by a file copy.
// Package datadir uses it to read the data directories of Restate nodes. It takes no lock, and
// needs the OPTIONS file only to find WALs in another directory.
//
// Every checksum is verified. Corrupt, truncated, missing and unsupported parts are reported by
// DB.ReadErrors, and the rest of the database is still read. All input is untrusted: lengths are
// checked before allocation, and a database may decompress to at most 255 times its size. Memory
// use depends on the number of keys and on the largest value, not on the size of the database.
//
// The package supports the features that Restate uses: block-based tables of format versions 5 and
// 6 with XXH3 checksums and a single-level index, with uncompressed, LZ4 or ZSTD blocks and blobs.
//
// Start with db.go: Open replays the MANIFEST (manifest.go) to find the live files. DB.Scan
// (scan.go) collects the writes of a column family from the WALs (log.go, batch.go) and SST files
// (table.go), sorts them by key and sequence number, and yields the newest state of each key.
package rocksdb
