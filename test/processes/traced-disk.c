// A preloaded library that appends a line to $TRACE_FILE after each positioned write and sync: the call and its thread.
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static long traced(const char *call, long result) {
  if (result < 0) return result;
  int trace = open(getenv("TRACE_FILE"), O_WRONLY | O_APPEND);
  dprintf(trace, "%s %ld\n", call, syscall(SYS_gettid));
  close(trace);
  return result;
}

int fsync(int fd) {
  return traced("fsync", syscall(SYS_fsync, fd));
}

int fdatasync(int fd) {
  return traced("fdatasync", syscall(SYS_fdatasync, fd));
}

ssize_t pwrite64(int fd, const void *data, size_t size, off64_t position) {
  return traced("write", syscall(SYS_pwrite64, fd, data, size, position));
}
