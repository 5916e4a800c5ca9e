// SPDX-License-Identifier: Apache-2.0
/*
 * Preloaded into a process (LD_PRELOAD), delays its calls of fsync and fdatasync.
 *
 * KVORUM_FSYNC_DELAY names a symbolic link whose target is the delay in milliseconds. Without the
 * link there is no delay. A call that waits reads the link again, so that a hang can be ended.
 */
#define _GNU_SOURCE
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static long long delay_millis(void) {
  const char *link = getenv("KVORUM_FSYNC_DELAY");
  char text[32] = {0};
  return link != NULL && readlink(link, text, sizeof text - 1) > 0 ? atoll(text) : 0;
}

static long long now_millis(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000LL + now.tv_nsec / 1000000;
}

static int delayed(long call, int fd) {
  const struct timespec poll = {0, 5000000};
  long long start = now_millis();
  while (now_millis() - start < delay_millis()) {
    nanosleep(&poll, NULL);
  }
  return (int)syscall(call, fd);
}

int fsync(int fd) { return delayed(SYS_fsync, fd); }

int fdatasync(int fd) { return delayed(SYS_fdatasync, fd); }
