/*
 * Writes to Redis as fast as many connections can, for `npm run bench peers`. redis-benchmark cannot, because it sends the same command again
 * and again, and a write that waits for its replicas is two: SET, then WAIT. Each connection sends both together, and the next two when both
 * are answered.
 *
 * Usage: redis-writer PORT CONNECTIONS SECONDS KEYS VALUE REPLICAS, with the password in REDISCLI_AUTH. Prints `N writes in S seconds`, or fails
 * with the first answer that is not that of a write on enough replicas.
 */
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>
#include <unistd.h>

enum { ANSWER_BYTES = 512, EVENTS = 256, WAIT_MS = 5000 };

struct connection {
  int socket;
  /* What has arrived of the present answer. */
  size_t length;
  char answer[ANSWER_BYTES];
};

static void fail(const char *what) {
  fprintf(stderr, "redis-writer: %s\n", what);
  exit(1);
}

static double now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec + time.tv_nsec / 1e9;
}

static void send_all(int socket, const char *text, size_t length) {
  if (write(socket, text, length) != (ssize_t)length) fail("expected Redis to take a command at once");
}

static int open_connection(int port, const char *password) {
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
  int one = 1, handle = socket(AF_INET, SOCK_STREAM, 0);
  if (handle < 0 || connect(handle, (struct sockaddr *)&address, sizeof address) != 0) fail("expected Redis to take a connection");
  setsockopt(handle, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
  char text[ANSWER_BYTES];
  send_all(handle, text, snprintf(text, sizeof text, "AUTH %s\r\n", password));
  ssize_t length = read(handle, text, sizeof text);
  if (length < 3 || memcmp(text, "+OK", 3) != 0) fail("expected Redis to take the password");
  return handle;
}

/* Returns 1 when both commands are answered. */
static int is_answered(struct connection *each, int replicas) {
  ssize_t length = read(each->socket, each->answer + each->length, ANSWER_BYTES - 1 - each->length);
  if (length <= 0) fail("expected an answer, but the connection ended");
  each->length += length;
  each->answer[each->length] = '\0';
  const char *end = strstr(each->answer, "\r\n");
  if (end == NULL || strstr(end + 2, "\r\n") == NULL) return 0;
  int reached;
  if (sscanf(each->answer, "+OK\r\n:%d\r\n", &reached) != 1 || reached < replicas) fail(each->answer);
  each->length = 0;
  return 1;
}

int main(int count, char **arguments) {
  const char *password = getenv("REDISCLI_AUTH");
  if (count != 7 || password == NULL) fail("expected PORT CONNECTIONS SECONDS KEYS VALUE REPLICAS, and REDISCLI_AUTH");
  int port = atoi(arguments[1]), connections = atoi(arguments[2]), keys = atoi(arguments[4]), replicas = atoi(arguments[6]);
  double seconds = atof(arguments[3]);
  const char *value = arguments[5];

  char (*commands)[ANSWER_BYTES] = calloc(keys, ANSWER_BYTES);
  for (int key = 0; key < keys; key++) {
    char name[32], number[16];
    snprintf(name, sizeof name, "key%d", key);
    snprintf(number, sizeof number, "%d", replicas);
    snprintf(commands[key], ANSWER_BYTES,
             "*3\r\n$3\r\nSET\r\n$%zu\r\n%s\r\n$%zu\r\n%s\r\n*3\r\n$4\r\nWAIT\r\n$%zu\r\n%s\r\n$4\r\n%d\r\n",
             strlen(name), name, strlen(value), value, strlen(number), number, WAIT_MS);
  }

  int poll = epoll_create1(0);
  struct connection *all = calloc(connections, sizeof *all);
  for (int index = 0; index < connections; index++) {
    all[index].socket = open_connection(port, password);
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = &all[index]};
    epoll_ctl(poll, EPOLL_CTL_ADD, all[index].socket, &event);
  }

  long sent = 0, writes = 0;
  double begin = now(), end = begin;
  for (int index = 0; index < connections; index++, sent++) send_all(all[index].socket, commands[sent % keys], strlen(commands[sent % keys]));
  while (end - begin < seconds) {
    struct epoll_event events[EVENTS];
    int ready = epoll_wait(poll, events, EVENTS, WAIT_MS);
    if (ready <= 0) fail("expected an answer in time");
    for (int index = 0; index < ready; index++) {
      struct connection *each = events[index].data.ptr;
      if (!is_answered(each, replicas)) continue;
      writes++;
      send_all(each->socket, commands[sent % keys], strlen(commands[sent % keys]));
      sent++;
    }
    end = now();
  }
  printf("%ld writes in %.3f seconds\n", writes, end - begin);
  return 0;
}
