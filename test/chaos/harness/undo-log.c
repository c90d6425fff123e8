/*
 * A library for LD_PRELOAD that lets power.ts undo the writes that a process has not synced.
 *
 * Before the process changes a file below UNDO_DATA_DIRECTORY, the library appends the bytes that will be
 * overwritten to the file's undo log in UNDO_LOG_DIRECTORY. A successful fsync discards the records that
 * preceded the fsync. An undo log is named after the file's inode, so the log follows renames and hard links.
 */

#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

/* The system calls below pass an offset in one argument. */
_Static_assert(sizeof(long) == 8, "power cuts need a 64-bit system");

/* The start of an undo log. The records between these two positions belong to unsynced changes. */
struct header {
  uint64_t start, end;
};

/* One change. The `length` bytes that the file had at `offset` follow the record. */
struct record {
  uint64_t file_size, offset, length;
};

/* Stands for the descriptor's own position, where an offset is expected. */
static const off_t current_position = -1;

/* Held from the record of a change until the change is made, so that no fsync can begin between the two. */
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static const char *data_directory, *log_directory;

__attribute__((constructor)) static void read_environment(void) {
  data_directory = getenv("UNDO_DATA_DIRECTORY");
  log_directory = getenv("UNDO_LOG_DIRECTORY");
}

/* Ends the process if a step has failed, because an incomplete undo log would corrupt the file. */
static void require(bool has_succeeded, const char *step) {
  if (has_succeeded) return;
  fprintf(stderr, "undo-log.c could not %s: %s\n", step, strerror(errno));
  abort();
}

/* Returns whether the descriptor belongs to a regular file below the data directory. */
static bool is_tracked(int fd) {
  struct stat status;
  if (!data_directory || !log_directory || fstat(fd, &status) != 0 || !S_ISREG(status.st_mode)) return false;
  char link[32], path[PATH_MAX];
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  ssize_t length = readlink(link, path, sizeof path), prefix = strlen(data_directory);
  return length > prefix && memcmp(path, data_directory, prefix) == 0 && path[prefix] == '/';
}

/* Opens or creates the undo log of a file, and reads the log's header and the file's status. */
static int open_log(int fd, struct header *header, struct stat *status) {
  require(fstat(fd, status) == 0, "inspect a file");
  char path[PATH_MAX];
  snprintf(path, sizeof path, "%s/%ju", log_directory, (uintmax_t)status->st_ino);
  int log = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  require(log >= 0, "open an undo log");
  if (pread(log, header, sizeof *header, 0) != sizeof *header) header->start = header->end = sizeof *header;
  return log;
}

static void write_log(int log, const void *bytes, size_t length, uint64_t position) {
  require(syscall(SYS_pwrite64, log, bytes, length, position) == (long)length, "write an undo log");
}

/*
 * Reads from a file, through a second descriptor only if the first is write-only. Closing a descriptor
 * releases the process's locks on the file, so SQLite's files must not be opened again.
 */
static void read_file(int fd, void *bytes, size_t length, off_t offset) {
  char link[32];
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  int source = (fcntl(fd, F_GETFL) & O_ACCMODE) == O_WRONLY ? open(link, O_RDONLY | O_CLOEXEC) : fd;
  require(pread(source, bytes, length, offset) == (ssize_t)length, "read the bytes that a change replaces");
  if (source != fd) close(source);
}

/* Records how to undo a change of up to `length` bytes at `offset`. */
static void record_change(int fd, uint64_t offset, uint64_t length) {
  struct header header;
  struct stat status;
  int log = open_log(fd, &header, &status);
  uint64_t size = status.st_size, remaining = offset < size ? size - offset : 0;
  // Discard the records of an empty file, because they may belong to a deleted file with the same inode.
  if (size == 0) header.start = header.end;

  struct record record = {size, offset, length < remaining ? length : remaining};
  size_t total = sizeof record + record.length;
  char *bytes = malloc(total);
  require(bytes != NULL, "allocate a record");
  memcpy(bytes, &record, sizeof record);
  if (record.length > 0) read_file(fd, bytes + sizeof record, record.length, offset);
  write_log(log, bytes, total, header.end);
  free(bytes);
  // Write the header last, so that a kill can't leave half of a record in the log.
  header.end += total;
  write_log(log, &header, sizeof header, 0);
  close(log);
}

/* Makes a write of any kind, after recording it if the file is tracked. */
static ssize_t write_file(int fd, const struct iovec *parts, int count, off_t offset) {
  bool tracked = is_tracked(fd);
  if (tracked) {
    pthread_mutex_lock(&mutex);
    uint64_t length = 0;
    for (int index = 0; index < count; index++) length += parts[index].iov_len;
    // An append overwrites nothing, so the file's size is enough to undo it.
    if (fcntl(fd, F_GETFL) & O_APPEND) record_change(fd, 0, 0);
    else record_change(fd, offset == current_position ? lseek(fd, 0, SEEK_CUR) : offset, length);
  }
  ssize_t result = offset == current_position ? syscall(SYS_writev, fd, parts, count)
                                              : syscall(SYS_pwritev, fd, parts, count, offset, 0L);
  if (tracked) pthread_mutex_unlock(&mutex);
  return result;
}

/* Calls fsync or fdatasync. If the call succeeds, discards the records of the changes that preceded it. */
static int sync_file(long call, int fd) {
  if (!is_tracked(fd)) return syscall(call, fd);
  struct header before, after;
  struct stat status;
  pthread_mutex_lock(&mutex);
  int log = open_log(fd, &before, &status);
  pthread_mutex_unlock(&mutex);

  // Other threads may write during the call. Their changes stay in the log, because the fsync may miss them.
  int result = syscall(call, fd), error = errno;

  pthread_mutex_lock(&mutex);
  if (result == 0 && pread(log, &after, sizeof after, 0) == sizeof after && after.start < before.end) {
    after.start = before.end;
    write_log(log, &after, sizeof after, 0);
    // Free the space of the discarded records. If the file system can't, the log only takes more space.
    fallocate(log, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, sizeof after, after.start - sizeof after);
  }
  pthread_mutex_unlock(&mutex);
  close(log);
  errno = error;
  return result;
}

/* The functions of the C library that this library replaces. */

ssize_t write(int fd, const void *bytes, size_t length) {
  if (!is_tracked(fd)) return syscall(SYS_write, fd, bytes, length);
  return write_file(fd, &(struct iovec){(void *)bytes, length}, 1, current_position);
}

ssize_t writev(int fd, const struct iovec *parts, int count) {
  return write_file(fd, parts, count, current_position);
}

ssize_t pwrite(int fd, const void *bytes, size_t length, off_t offset) {
  return write_file(fd, &(struct iovec){(void *)bytes, length}, 1, offset);
}

ssize_t pwritev(int fd, const struct iovec *parts, int count, off_t offset) {
  return write_file(fd, parts, count, offset);
}

int ftruncate(int fd, off_t size) {
  if (!is_tracked(fd)) return syscall(SYS_ftruncate, fd, size);
  pthread_mutex_lock(&mutex);
  record_change(fd, size, UINT64_MAX);
  int result = syscall(SYS_ftruncate, fd, size);
  pthread_mutex_unlock(&mutex);
  return result;
}

int fsync(int fd) { return sync_file(SYS_fsync, fd); }
int fdatasync(int fd) { return sync_file(SYS_fdatasync, fd); }

ssize_t pwrite64(int, const void *, size_t, off_t) __attribute__((alias("pwrite")));
ssize_t pwritev64(int, const struct iovec *, int, off_t) __attribute__((alias("pwritev")));
int ftruncate64(int, off_t) __attribute__((alias("ftruncate")));
