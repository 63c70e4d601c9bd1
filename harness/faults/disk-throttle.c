// Loaded into a node with LD_PRELOAD, this makes its fsyncs behave like those of a network disk:
// each takes some time, many can wait at once, and the operations per second are limited.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

// A journaling file system writes the data, the journal and its commit block.
#define OPERATIONS_PER_SYNC 3
#define NS_PER_SECOND 1000000000LL

// The file that `DiskThrottle` writes. 0 turns a limit off.
static volatile struct { int32_t sync_us, operations_per_second; } *speed;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static int64_t free_at_ns;

__attribute__((constructor)) static void map_speed(void) {
  int file = open(getenv("DISK_THROTTLE_PATH"), O_RDONLY);
  speed = mmap(NULL, sizeof *speed, PROT_READ, MAP_SHARED, file, 0);
  if (speed == MAP_FAILED) abort();
  close(file);
}

static void wait_for_disk(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  int64_t at_ns = time.tv_sec * NS_PER_SECOND + time.tv_nsec;
  int32_t rate = speed->operations_per_second;
  if (rate > 0) {
    pthread_mutex_lock(&mutex);
    if (free_at_ns > at_ns) at_ns = free_at_ns;
    free_at_ns = at_ns + OPERATIONS_PER_SYNC * NS_PER_SECOND / rate;
    pthread_mutex_unlock(&mutex);
  }
  at_ns += speed->sync_us * 1000LL;
  time = (struct timespec){at_ns / NS_PER_SECOND, at_ns % NS_PER_SECOND};
  while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &time, NULL) == EINTR) {}
}

static int call_slowly(const char *name, int file) {
  wait_for_disk();
  return ((int (*)(int))dlsym(RTLD_NEXT, name))(file);
}

int fsync(int file) { return call_slowly("fsync", file); }
int fdatasync(int file) { return call_slowly("fdatasync", file); }
