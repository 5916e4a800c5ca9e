/* SPDX-License-Identifier: Apache-2.0
 *
 * Replaces link(2) with a copy, for Wine. Wine knows an open file by its inode, so it refuses to
 * delete one name of a file that is open under another. NTFS allows that, and RocksDB's checkpoints
 * rely on it.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <unistd.h>

static int copy(int source, const char *name) {
  int target = open(name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
  if (target < 0) {
    return errno;
  }
  ssize_t copied;
  do {
    copied = copy_file_range(source, NULL, target, NULL, INT_MAX, 0);
  } while (copied > 0);
  int error = copied < 0 ? errno : 0;
  close(target);
  if (error != 0) {
    unlink(name);
  }
  return error;
}

int link(const char *existing, const char *name) {
  int source = open(existing, O_RDONLY | O_CLOEXEC);
  if (source < 0) {
    return -1;
  }
  int error = copy(source, name);
  close(source);
  errno = error;
  return error == 0 ? 0 : -1;
}
