// Preloaded into a node, this disturbs the writes to RocksDB's table files.
//
// While the file SLOW_TABLES exists, it imitates a throttled volume, in all processes at once. Of every
// 10 seconds, compactions stand still for 4, and flushes for another one.
// While the file FAILING_TABLES exists, the writes fail with the errno that it contains.
#define _GNU_SOURCE
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum { PERIOD_SECONDS = 10, COMPACTION_SECONDS = 4, LEAST_BYTES = 4096 };

static int is_table(int fd) {
  char link[32], path[4096];
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  ssize_t length = readlink(link, path, sizeof path);
  return length > 4 && memcmp(path + length - 4, ".sst", 4) == 0;
}

static int stands_still(void) {
  char thread[16] = "";
  struct timespec now;
  prctl(PR_GET_NAME, thread);
  clock_gettime(CLOCK_MONOTONIC, &now);
  long second = now.tv_sec % PERIOD_SECONDS;
  int is_due = strcmp(thread, "rocksdb:low") == 0 ? second < COMPACTION_SECONDS : second == PERIOD_SECONDS - 1;
  return is_due && access(getenv("SLOW_TABLES"), F_OK) == 0;
}

static int injected_error(void) {
  int error = 0;
  FILE *file = fopen(getenv("FAILING_TABLES"), "r");
  if (file) {
    if (fscanf(file, "%d", &error) != 1) error = 0;
    fclose(file);
  }
  return error;
}

ssize_t write(int fd, const void *bytes, size_t count) {
  if (count >= LEAST_BYTES && is_table(fd)) {
    while (stands_still()) usleep(10000);
    int error = injected_error();
    if (error) {
      errno = error;
      return -1;
    }
  }
  return syscall(SYS_write, fd, bytes, count);
}
