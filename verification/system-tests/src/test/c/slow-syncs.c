// Preloaded into a node, this delays each fsync and fdatasync while the file SLOW_SYNCS exists.
// Each delay appends a byte to that file, so that a test can tell that the disk was slow.
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { DELAY_MICROS = 20000 };

static int sync_slowly(long call, int fd) {
  int flag = open(getenv("SLOW_SYNCS"), O_WRONLY | O_APPEND | O_CLOEXEC);
  if (flag >= 0) {
    if (write(flag, ".", 1) == 1) usleep(DELAY_MICROS);
    close(flag);
  }
  return syscall(call, fd);
}

int fsync(int fd) { return sync_slowly(SYS_fsync, fd); }

int fdatasync(int fd) { return sync_slowly(SYS_fdatasync, fd); }
