// Uses ZooKeeper's C client before and after a failover. It connects to the first server in its argument, prints
// "ready", and waits for a line on standard input while the test kills that server.
#define THREADED
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zookeeper/zookeeper.h>

#define SESSION_TIMEOUT_MS 40000
#define EXPECT(expected, actual) expect(expected, actual, #actual)

static sem_t connected;
static sem_t changed;

static void expect(long long expected, long long actual, const char *expression) {
    if (actual != expected) {
        fprintf(stderr, "Expected %lld, but got %lld: %s\n", expected, actual, expression);
        exit(EXIT_FAILURE);
    }
}

static void on_event(zhandle_t *client, int type, int state, const char *path, void *context) {
    if (type == ZOO_SESSION_EVENT && state == ZOO_CONNECTED_STATE) {
        sem_post(&connected);
    } else if (type == ZOO_CHANGED_EVENT && strcmp(path, "/app") == 0) {
        sem_post(&changed);
    }
}

int main(int argc, char **argv) {
    sem_init(&connected, 0, 0);
    sem_init(&changed, 0, 0);
    zoo_set_debug_level(ZOO_LOG_LEVEL_WARN);
    zoo_deterministic_conn_order(1);
    zhandle_t *client = zookeeper_init(argv[1], on_event, SESSION_TIMEOUT_MS, NULL, NULL, 0);
    sem_wait(&connected);

    const char *credentials = "alice:secret";
    const int64_t session = zoo_client_id(client)->client_id;
    struct Stat stat;
    EXPECT(ZOK, zoo_add_auth(client, "digest", credentials, strlen(credentials), NULL, NULL));
    EXPECT(ZOK, zoo_create(client, "/app", "old", 3, &ZOO_CREATOR_ALL_ACL, ZOO_PERSISTENT, NULL, 0));
    EXPECT(ZOK, zoo_create(client, "/app/owner", NULL, -1, &ZOO_OPEN_ACL_UNSAFE, ZOO_EPHEMERAL, NULL, 0));
    EXPECT(ZOK, zoo_exists(client, "/app", /* watch: */ 1, &stat));

    puts("ready");
    fflush(stdout);
    getchar();
    sem_wait(&connected);

    // The session, its credentials and its watch have moved to another server.
    EXPECT(ZOK, zoo_exists(client, "/app/owner", /* watch: */ 0, &stat));
    EXPECT(session, stat.ephemeralOwner);

    char path[64];
    zoo_op_t operations[2];
    zoo_op_result_t results[2];
    zoo_create_op_init(
        &operations[0], "/app/job-", "", 0, &ZOO_OPEN_ACL_UNSAFE, ZOO_PERSISTENT_SEQUENTIAL, path, sizeof path);
    zoo_set_op_init(&operations[1], "/app", "new", 3, /* version: */ 0, &stat);
    EXPECT(ZOK, zoo_multi(client, 2, operations, results));
    EXPECT(0, strcmp(path, "/app/job-0000000001"));
    sem_wait(&changed);

    // The version has changed, so the same multi fails and creates nothing.
    EXPECT(ZBADVERSION, zoo_multi(client, 2, operations, results));
    char data[8] = {0};
    int length = sizeof data - 1;
    EXPECT(ZOK, zoo_get(client, "/app", /* watch: */ 0, data, &length, &stat));
    EXPECT(0, strcmp(data, "new"));
    EXPECT(2, stat.numChildren);

    zookeeper_close(client);
    return EXIT_SUCCESS;
}
