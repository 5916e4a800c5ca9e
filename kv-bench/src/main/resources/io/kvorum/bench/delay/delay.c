// SPDX-License-Identifier: Apache-2.0
/*
 * Delays packets and fsyncs in the kernel's interface, so that all programs meet the same delays.
 *
 * delay network NANOS COUNTERS ADDRESS...
 *   Makes a network namespace without a name for each address of one /24 network, and passes each
 *   packet between them on after NANOS. Prints the path of each namespace. Ends when stdin does.
 * delay enter NAMESPACE COMMAND...
 *   Becomes the command, in that namespace.
 * delay disk NANOS COUNTERS COMMAND...
 *   Runs the command, and holds each fsync, fdatasync and msync(MS_SYNC) of the command and of its
 *   descendants for NANOS. Ends when the command does.
 *
 * COUNTERS is a file of two 64-bit numbers in the machine's byte order: how many packets or calls
 * were held, and for how many nanoseconds in all.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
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

/* ---- the queue: all items wait equally long and at the same time, so the first is due first -- */

struct item {
  struct item *next;
  int64_t since;
  int fd;
  size_t length;
  char bytes[];
};

static struct item *first, *last;
static int64_t delay;
static volatile int64_t *counters;

static void open_queue(const char *nanos, const char *file) {
  delay = atoll(nanos);
  int fd = must(open(file, O_RDWR | O_CLOEXEC), file);
  counters = mmap(NULL, 2 * sizeof *counters, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  must(counters == MAP_FAILED ? -1 : 0, file);
  close(fd);
}

static void hold(int fd, const void *bytes, size_t length) {
  struct item *item = malloc(sizeof *item + length);
  must(item == NULL ? -1 : 0, "memory");
  *item = (struct item){NULL, now(), fd, length};
  memcpy(item->bytes, bytes, length);
  *(first == NULL ? &first : &last->next) = item;
  last = item;
}

/* Releases the items that are due, then waits for an event or for the next item. */
static void release_and_wait(void (*release)(struct item *), struct pollfd *events, int count) {
  int64_t waited = 0;
  while (first != NULL && (waited = now() - first->since) >= delay) {
    struct item *item = first;
    first = item->next;
    counters[0] += 1;
    counters[1] += waited;
    release(item);
    free(item);
  }
  struct timespec rest = {(delay - waited) / 1000000000, (delay - waited) % 1000000000};
  while (ppoll(events, count, first == NULL ? NULL : &rest, NULL) < 0) {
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
          hold(events[to].fd, packet, length);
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

/* From now on the kernel stops each sync of this process and its descendants, and tells of it. */
static int listen_to_syncs(void) {
  struct sock_filter rules[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, arch)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ARCHITECTURE, 0, 7),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fsync, 4, 0),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fdatasync, 3, 0),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_msync, 0, 3),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args[2])),
      BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, MS_SYNC, 0, 1),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
  };
  struct sock_fprog filter = {sizeof rules / sizeof *rules, rules};
  must(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), "no new privileges");
  /* A signal must not end the wait: the call would fail, or begin its wait again. */
  unsigned long flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | NOT_INTERRUPTED;
  return must(syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &filter), "a seccomp filter");
}

static void resume(struct item *call) {
  struct seccomp_notif_resp answer = {.flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE};
  memcpy(&answer.id, call->bytes, sizeof answer.id);
  if (ioctl(call->fd, SECCOMP_IOCTL_NOTIF_SEND, &answer) < 0) {
    must(errno == ENOENT ? 0 : -1, "resuming a sync"); /* ENOENT: the caller was killed */
  }
}

static int disk(char **command) {
  int listener = listen_to_syncs(); /* closed by exec; this process never syncs */
  pid_t parent = getpid();
  pid_t child = must(fork(), "fork");
  if (child == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    return getppid() == parent ? must(execvp(command[0], command), command[0]) : 1;
  }
  int ended = must(syscall(SYS_pidfd_open, child, 0), "pidfd_open");
  struct pollfd events[] = {{listener, POLLIN, 0}, {ended, POLLIN, 0}};
  prctl(PR_SET_TIMERSLACK, 1);
  while (events[1].revents == 0) {
    release_and_wait(resume, events, 2);
    if (events[0].revents & POLLIN) {
      struct seccomp_notif call = {0};
      if (ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &call) == 0) {
        hold(listener, &call.id, sizeof call.id);
      } else {
        must(errno == ENOENT || errno == EINTR ? 0 : -1, "hearing of a sync");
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
  if (count > 4 && strcmp(words[1], "disk") == 0) {
    open_queue(words[2], words[3]);
    return disk(words + 4);
  }
  if (count > 4 && count <= 4 + MAX_HOSTS && strcmp(words[1], "network") == 0) {
    open_queue(words[2], words[3]);
    return network(count - 4, words + 4);
  }
  fprintf(stderr, "usage: see the head of delay.c\n");
  return 2;
}
