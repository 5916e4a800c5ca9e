// SPDX-License-Identifier: Apache-2.0
/*
 * Delays packets, fsyncs and reads in the kernel's interface, so that all programs meet the same
 * delays.
 *
 * delay network NANOS COUNTERS ADDRESS...
 *   Makes a network namespace without a name for each address of one /24 network, and passes each
 *   packet between them on after NANOS. Prints the path of each namespace. Ends when stdin does.
 * delay enter NAMESPACE COMMAND...
 *   Becomes the command, in that namespace.
 * delay disk NANOS COUNTERS READ_NANOS READ_COUNTERS cached|uncached COMMAND...
 *   Runs the command, and holds each fsync, fdatasync and msync(MS_SYNC) of the command and of its
 *   descendants for NANOS. Holds each read of a data file for READ_NANOS, unless the kernel would
 *   have read it ahead; "uncached" first evicts it from the page cache. Ends when the command does.
 *
 * COUNTERS is a file of two 64-bit numbers in the machine's byte order: how many packets or calls
 * were held, and for how many nanoseconds in all.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/if.h>
#include <linux/if_tun.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#if defined(__x86_64__)
#define ARCHITECTURE AUDIT_ARCH_X86_64
#elif defined(__aarch64__)
#define ARCHITECTURE AUDIT_ARCH_AARCH64
#else
#error "delays need x86-64 or AArch64"
#endif

#define MAX_HOSTS 16
#define MTU 65000 /* about that of loopback: few packets cost little processor time */
#define QUEUED_PACKETS 10000
#define READERS 4096
#define READ_AHEAD (256 << 10)
#define FOLIO (2 << 20) /* the largest unit of the page cache */
#define NOT_INTERRUPTED (1UL << 5) /* SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV, Linux 5.19 */

static long must(long result, const char *what) {
  if (result < 0) {
    fprintf(stderr, "%s: %s\n", what, strerror(errno));
    exit(1);
  }
  return result;
}

static int64_t now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1000000000LL + time.tv_nsec;
}

/* ---- queues: all items of one wait equally long and at the same time, so the first is due first */

struct item {
  struct item *next;
  int64_t since;
  int fd;
  size_t length;
  char bytes[];
};

struct queue {
  struct item *first, *last;
  int64_t delay;
  volatile int64_t *counters;
};

static struct queue queues[2];
static struct queue *const packets = &queues[0], *const syncs = &queues[0], *const reads = &queues[1];

static void open_queue(struct queue *queue, const char *nanos, const char *file) {
  queue->delay = atoll(nanos);
  int fd = must(open(file, O_RDWR | O_CLOEXEC), file);
  queue->counters = mmap(NULL, 2 * sizeof(int64_t), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  must(queue->counters == MAP_FAILED ? -1 : 0, file);
  close(fd);
}

static void hold(struct queue *queue, int fd, const void *bytes, size_t length) {
  struct item *item = malloc(sizeof *item + length);
  must(item == NULL ? -1 : 0, "memory");
  *item = (struct item){NULL, now(), fd, length};
  memcpy(item->bytes, bytes, length);
  *(queue->first == NULL ? &queue->first : &queue->last->next) = item;
  queue->last = item;
}

/* Releases the items that are due. Returns the time until the next one is; INT64_MAX for none. */
static int64_t release_due(struct queue *queue, void (*release)(struct item *)) {
  int64_t waited = 0;
  while (queue->first != NULL && (waited = now() - queue->first->since) >= queue->delay) {
    struct item *item = queue->first;
    queue->first = item->next;
    queue->counters[0] += 1;
    queue->counters[1] += waited;
    release(item);
    free(item);
  }
  return queue->first == NULL ? INT64_MAX : queue->delay - waited;
}

/* Releases the items that are due, then waits for an event or for the next item. */
static void release_and_wait(void (*release)(struct item *), struct pollfd *events, int count) {
  int64_t one = release_due(&queues[0], release), other = release_due(&queues[1], release);
  int64_t next = one < other ? one : other;
  struct timespec rest = {next / 1000000000, next % 1000000000};
  while (ppoll(events, count, next == INT64_MAX ? NULL : &rest, NULL) < 0) {
    must(errno == EINTR ? 0 : -1, "poll");
  }
}

/* ---- the network ---------------------------------------------------------------------------- */

/* Moves this process into a new namespace, and returns the device behind that address. */
static int new_host(struct in_addr address) {
  must(unshare(CLONE_NEWNET), "a new network namespace");
  int device = must(open("/dev/net/tun", O_RDWR | O_NONBLOCK), "/dev/net/tun");
  int control = must(socket(AF_INET, SOCK_DGRAM, 0), "socket");
  struct ifreq own = {.ifr_name = "lo", .ifr_flags = IFF_UP};
  must(ioctl(control, SIOCSIFFLAGS, &own), "the namespace's loopback device");

  struct ifreq tun = {.ifr_name = "delayed", .ifr_flags = IFF_TUN | IFF_NO_PI};
  must(ioctl(device, TUNSETIFF, &tun), "a TUN device");
  tun.ifr_mtu = MTU;
  must(ioctl(control, SIOCSIFMTU, &tun), "MTU");
  tun.ifr_qlen = QUEUED_PACKETS;
  must(ioctl(control, SIOCSIFTXQLEN, &tun), "queue length");
  struct sockaddr_in in = {.sin_family = AF_INET, .sin_addr = address};
  memcpy(&tun.ifr_addr, &in, sizeof in);
  must(ioctl(control, SIOCSIFADDR, &tun), "address");
  in.sin_addr.s_addr = htonl(0xffffff00);
  memcpy(&tun.ifr_netmask, &in, sizeof in);
  must(ioctl(control, SIOCSIFNETMASK, &tun), "network mask");
  tun.ifr_flags = IFF_UP;
  must(ioctl(control, SIOCSIFFLAGS, &tun), "starting the TUN device");
  close(control);
  return device;
}

static void deliver(struct item *packet) {
  must(write(packet->fd, packet->bytes, packet->length), "delivering a packet");
}

static int network(int count, char **texts) {
  struct in_addr addresses[MAX_HOSTS];
  struct pollfd events[MAX_HOSTS + 1];
  for (int i = 0; i < count; i++) {
    errno = EINVAL;
    must(inet_pton(AF_INET, texts[i], &addresses[i]) - 1, texts[i]);
    events[i] = (struct pollfd){new_host(addresses[i]), POLLIN, 0};
    int namespace = must(open("/proc/self/ns/net", O_RDONLY), "/proc/self/ns/net");
    printf("/proc/%d/fd/%d\n", getpid(), namespace);
  }
  fclose(stdout);
  events[count] = (struct pollfd){STDIN_FILENO, POLLIN, 0};
  prctl(PR_SET_TIMERSLACK, 1);
  while (events[count].revents == 0) {
    release_and_wait(deliver, events, count + 1);
    for (int from = 0; from < count; from++) {
      static unsigned char packet[MTU];
      ssize_t length = events[from].revents ? read(events[from].fd, packet, sizeof packet) : 0;
      must(length < 0 && errno != EAGAIN ? -1 : 0, "reading a packet");
      int is_ipv4 = length >= 20 && packet[0] >> 4 == 4;
      for (int to = 0; is_ipv4 && to < count; to++) {
        if (memcmp(packet + 16, &addresses[to], 4) == 0) { /* the header's destination */
          hold(packets, events[to].fd, packet, length);
        }
      }
    }
  }
  return 0;
}

static int enter(const char *namespace, char **command) {
  must(setns(must(open(namespace, O_RDONLY | O_CLOEXEC), namespace), CLONE_NEWNET), namespace);
  return must(execvp(command[0], command), command[0]);
}

/* ---- the disk ------------------------------------------------------------------------------- */

/* From now on the kernel stops these calls of this process and its descendants, and tells of them. */
static int listen_to_calls(int stops_syncs, int stops_reads) {
  struct sock_filter rules[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, arch)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ARCHITECTURE, 0, 10),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_pread64, 7, 0),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_preadv, 6, 0),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fsync, 4, 0),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fdatasync, 3, 0),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_msync, 0, 4),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args[2])),
      BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, MS_SYNC, 0, 2),
      BPF_STMT(BPF_RET | BPF_K, stops_syncs ? SECCOMP_RET_USER_NOTIF : SECCOMP_RET_ALLOW),
      BPF_STMT(BPF_RET | BPF_K, stops_reads ? SECCOMP_RET_USER_NOTIF : SECCOMP_RET_ALLOW),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
  };
  struct sock_fprog filter = {sizeof rules / sizeof *rules, rules};
  must(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), "no new privileges");
  /* A signal must not end the wait: the call would fail, or begin its wait again. */
  unsigned long flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | NOT_INTERRUPTED;
  return must(syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &filter), "a seccomp filter");
}

static void resume_call(int listener, uint64_t id) {
  struct seccomp_notif_resp answer = {.id = id, .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE};
  if (ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &answer) < 0) {
    must(errno == ENOENT ? 0 : -1, "resuming a call"); /* ENOENT: the caller was killed */
  }
}

static void resume(struct item *call) {
  uint64_t id;
  memcpy(&id, call->bytes, sizeof id);
  resume_call(call->fd, id);
}

/* A table file of RocksDB, or a relation of PostgreSQL in the folder of its database. */
static int is_data_file(const char *link) {
  char path[PATH_MAX] = {0};
  unsigned number;
  char *name = readlink(link, path, sizeof path - 1) > 0 ? strrchr(path, '/') : NULL;
  if (name == NULL || strstr(name, ".sst") != NULL) {
    return name != NULL;
  }
  *name = 0;
  char *database = strrchr(path, '/');
  return database != NULL && database - path >= 5 && sscanf(database - 5, "/base/%u", &number) == 1;
}

/* Whether the read continues the last one of its thread in that file, within one window. */
static int is_read_ahead(const struct seccomp_notif *call) {
  static struct { uint64_t reader, end; } last[READERS];
  uint64_t reader = (uint64_t)call->pid << 32 | (uint32_t)call->data.args[0];
  size_t slot = (call->pid * 61 + call->data.args[0]) % READERS;
  uint64_t from = call->data.args[3];
  uint64_t end = from + (call->data.nr == SYS_pread64 ? call->data.args[2] : 0);
  int continues = last[slot].reader == reader && from - last[slot].end < READ_AHEAD / 8 &&
                  end / READ_AHEAD == last[slot].end / READ_AHEAD;
  last[slot].reader = reader;
  last[slot].end = end;
  return continues;
}

/* The kernel drops only whole folios, and no dirty page. */
static void evict(const char *link, uint64_t offset) {
  int file = open(link, O_RDONLY | O_CLOEXEC);
  if (file >= 0) { /* or the caller was killed */
    errno = posix_fadvise(file, offset / FOLIO * FOLIO, FOLIO, POSIX_FADV_DONTNEED);
    must(errno == 0 ? 0 : -1, "evicting a block");
    close(file);
  }
}

static void hear(int listener, const struct seccomp_notif *call, int evicts) {
  if (call->data.nr != SYS_pread64 && call->data.nr != SYS_preadv) {
    hold(syncs, listener, &call->id, sizeof call->id);
    return;
  }
  char link[64];
  snprintf(link, sizeof link, "/proc/%u/fd/%d", call->pid, (int)call->data.args[0]);
  if (is_read_ahead(call) || !is_data_file(link)) {
    resume_call(listener, call->id);
    return;
  }
  if (evicts) {
    evict(link, call->data.args[3]);
  }
  hold(reads, listener, &call->id, sizeof call->id);
}

static int disk(int evicts, char **command) {
  /* Closed by exec. This process makes none of these calls. */
  int listener = listen_to_calls(syncs->delay > 0, reads->delay > 0 || evicts);
  pid_t parent = getpid();
  pid_t child = must(fork(), "fork");
  if (child == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    return getppid() == parent ? must(execvp(command[0], command), command[0]) : 1;
  }
  if (reads->delay > 0 || evicts) { /* many readers would starve it. Refused without root. */
    setpriority(PRIO_PROCESS, 0, -20);
  }
  int ended = must(syscall(SYS_pidfd_open, child, 0), "pidfd_open");
  struct pollfd events[] = {{listener, POLLIN, 0}, {ended, POLLIN, 0}};
  prctl(PR_SET_TIMERSLACK, 1);
  while (events[1].revents == 0) {
    release_and_wait(resume, events, 2);
    if (events[0].revents & POLLIN) {
      struct seccomp_notif call = {0};
      if (ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &call) == 0) {
        hear(listener, &call, evicts);
      } else {
        must(errno == ENOENT || errno == EINTR ? 0 : -1, "hearing of a call");
      }
    }
  }
  int status;
  must(waitpid(child, &status, 0), "waitpid");
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

int main(int count, char **words) {
  if (count > 3 && strcmp(words[1], "enter") == 0) {
    return enter(words[2], words + 3);
  }
  if (count > 7 && strcmp(words[1], "disk") == 0) {
    open_queue(syncs, words[2], words[3]);
    open_queue(reads, words[4], words[5]);
    return disk(strcmp(words[6], "uncached") == 0, words + 7);
  }
  if (count > 4 && count <= 4 + MAX_HOSTS && strcmp(words[1], "network") == 0) {
    open_queue(packets, words[2], words[3]);
    return network(count - 4, words + 4);
  }
  fprintf(stderr, "usage: see the head of delay.c\n");
  return 2;
}
