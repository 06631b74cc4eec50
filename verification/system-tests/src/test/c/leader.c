/* A program that knows nothing of Flotilla: an election over etcd's JSON gateway, with libcurl.
 *
 *   leader URL NAME     stands for the election "c/leader" and prints "leads" when it has won.
 *
 * It checks what it depends on first: put, get, delete and a lease. */
#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define TTL 3

static char base[200], answer[1 << 16];
static size_t length;

/* Collects an answer. A watch ends by itself when the key is gone. */
static size_t take(char *data, size_t size, size_t count, void *ends_with_delete) {
  size_t bytes = size * count;
  if (length + bytes >= sizeof answer) return 0;
  memcpy(answer + length, data, bytes);
  answer[length += bytes] = 0;
  return ends_with_delete && strstr(answer, "\"type\":\"DELETE\"") ? 0 : bytes;
}

static const char *call(const char *path, const char *body, int waits_for_delete) {
  char url[300];
  CURL *curl = curl_easy_init();
  snprintf(url, sizeof url, "%s%s", base, path);
  answer[length = 0] = 0;
  curl_easy_setopt(curl, CURLOPT_URL, url);
  curl_easy_setopt(curl, CURLOPT_POSTFIELDS, body);
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, take);
  curl_easy_setopt(curl, CURLOPT_WRITEDATA, waits_for_delete ? answer : NULL);
  CURLcode code = curl_easy_perform(curl);
  curl_easy_cleanup(curl);
  return code == CURLE_OK || (waits_for_delete && code == CURLE_WRITE_ERROR) ? answer : "";
}

static char *base64(const char *text) {
  static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  static char texts[4][200];
  static int next;
  char *out = texts[next++ % 4], *end = out;
  for (size_t i = 0, n = strlen(text); i < n; i += 3) {
    unsigned bits = (unsigned char)text[i] << 16 | (i + 1 < n ? (unsigned char)text[i + 1] << 8 : 0) |
                    (i + 2 < n ? (unsigned char)text[i + 2] : 0);
    for (int j = 0; j < 4; j++) *end++ = i + j <= n ? digits[bits >> (18 - 6 * j) & 63] : '=';
  }
  *end = 0;
  return out;
}

/* The text of a field such as "ID":"123". */
static const char *field(const char *json, const char *name) {
  static char value[100];
  char quoted[60];
  snprintf(quoted, sizeof quoted, "\"%s\":\"", name);
  const char *at = strstr(json, quoted);
  value[0] = 0;
  if (at) sscanf(at + strlen(quoted), "%99[^\"]", value);
  return value;
}

static void expect(int holds, const char *what) {
  if (!holds) {
    printf("wrong: %s: %s\n", what, answer);
    exit(1);
  }
}

static void check_keys(const char *name) {
  char body[500], key[100];
  snprintf(key, sizeof key, "c/check/%s", name);
  snprintf(body, sizeof body, "{\"key\":\"%s\",\"value\":\"%s\"}", base64(key), base64("hello"));
  expect(*field(call("/v3/kv/put", body, 0), "revision"), "put");
  snprintf(body, sizeof body, "{\"key\":\"%s\"}", base64(key));
  expect(!strcmp(field(call("/v3/kv/range", body, 0), "value"), base64("hello")), "get");
  expect(!strcmp(field(call("/v3/kv/deleterange", body, 0), "deleted"), "1"), "delete");
  expect(!strstr(call("/v3/kv/range", body, 0), "kvs"), "get after delete");
}

int main(int argc, char **argv) {
  if (argc != 3) return 2;
  setvbuf(stdout, NULL, _IOLBF, 0);
  snprintf(base, sizeof base, "%s", argv[1]);
  curl_global_init(CURL_GLOBAL_ALL);
  check_keys(argv[2]);

  char body[1000], lease[100], key[60];
  snprintf(key, sizeof key, "%s", base64("c/leader"));
  while (1) {
    snprintf(body, sizeof body, "{\"TTL\":%d}", TTL);
    snprintf(lease, sizeof lease, "%s", field(call("/v3/lease/grant", body, 0), "ID"));
    expect(*lease, "lease");
    snprintf(body, sizeof body,
             "{\"compare\":[{\"key\":\"%s\",\"target\":\"CREATE\",\"create_revision\":\"0\"}],"
             "\"success\":[{\"request_put\":{\"key\":\"%s\",\"value\":\"%s\",\"lease\":\"%s\"}}],"
             "\"failure\":[{\"request_range\":{\"key\":\"%s\"}}]}",
             key, key, base64(argv[2]), lease, key);
    const char *txn = call("/v3/kv/txn", body, 0);
    if (strstr(txn, "\"succeeded\":true")) {
      printf("leads\n");
      snprintf(body, sizeof body, "{\"ID\":\"%s\"}", lease);
      while (*field(call("/v3/lease/keepalive", body, 0), "TTL")) sleep(1);
      printf("lost\n");
    } else if (*field(txn, "revision")) {
      printf("waits\n");
      snprintf(body, sizeof body, "{\"create_request\":{\"key\":\"%s\",\"start_revision\":\"%lld\"}}",
               key, atoll(field(txn, "revision")) + 1);
      call("/v3/watch", body, 1);
    } else {
      sleep(1); /* nobody answers */
    }
  }
}
