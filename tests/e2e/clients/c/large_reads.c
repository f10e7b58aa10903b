// Asks for 600 nodes of 200 KB without waiting for an answer, as a cache does when it starts. Prints how many came whole.
#include <semaphore.h>
#include <stdio.h>
#include <zookeeper/zookeeper.h>

enum { kNodes = 600, kBytes = 200000 };

static sem_t done;
static int whole;

static void on_state(zhandle_t* handle, int type, int state, const char* path, void* context) {
    (void)handle, (void)path, (void)context;
    if (type == ZOO_SESSION_EVENT && state == ZOO_CONNECTED_STATE) sem_post(&done);
}

static void on_data(int error, const char* data, int bytes, const struct Stat* stat, const void* context) {
    (void)data, (void)stat, (void)context;
    whole += error == ZOK && bytes == kBytes;
    sem_post(&done);
}

int main(int count, char** arguments) {
    static char data[kBytes], paths[kNodes][256];
    if (count != 3) return 2;  // the server, and a node to work below
    sem_init(&done, 0, 0);
    zhandle_t* handle = zookeeper_init(arguments[1], on_state, 30000, NULL, NULL, 0);
    if (!handle) return 1;
    sem_wait(&done);
    for (int i = 0; i < kNodes; ++i) {
        snprintf(paths[i], sizeof paths[i], "%s/%d", arguments[2], i);
        if (zoo_create(handle, paths[i], data, kBytes, &ZOO_OPEN_ACL_UNSAFE, ZOO_EPHEMERAL, NULL, 0) != ZOK) return 1;
    }
    for (int i = 0; i < kNodes; ++i)
        if (zoo_aget(handle, paths[i], 0, on_data, NULL) != ZOK) return 1;
    for (int i = 0; i < kNodes; ++i) sem_wait(&done);
    printf("%d\n", whole);
    return zookeeper_close(handle) != ZOK;
}
