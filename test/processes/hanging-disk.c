// A preloaded library that blocks positioned writes and syncs for as long as the file $HANG_FILE exists.
#define _GNU_SOURCE
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static void hang(void) {
  while (access(getenv("HANG_FILE"), F_OK) == 0) usleep(10000);
}

int fsync(int fd) {
  hang();
  return syscall(SYS_fsync, fd);
}

// Skips the sync, so that the disk is fast on every machine until it hangs.
int fdatasync(int fd) {
  hang();
  return 0;
}

ssize_t pwrite64(int fd, const void *data, size_t size, off64_t position) {
  hang();
  return syscall(SYS_pwrite64, fd, data, size, position);
}

// The check for free space then occupies a thread of libuv's pool, as RocksDB's reads would.
int statfs64(const char *path, void *result) {
  hang();
  return syscall(SYS_statfs, path, result);
}
