// Runs a program, logs its flushes, renames, links and deletions, and kills it just before a chosen one.
//
//     crash_at DIRECTORY LOG CALL OCCURRENCE PROGRAM [ARGUMENT...]
//
// Each call on a path in DIRECTORY becomes a line of LOG, such as "rename member-#/member.tmp member-#/member". The
// program is killed with SIGKILL when that line equals CALL for the OCCURRENCE-th time. It is not killed if OCCURRENCE
// is 0. The program keeps the process ID of crash_at. Calls of its child processes are ignored.
//
// The calls are intercepted with seccomp_unotify(2). Unlike LD_PRELOAD, this does not depend on how the program finds
// the functions of the C library.

#define _GNU_SOURCE
#include <ctype.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#define FAILURE 125
#define MAX_LINE (3 * PATH_MAX)

static const struct call {
    int number;
    const char *name;
    // One letter per argument: 'f' for an open file, 'p' for a path, and '-' for an argument that is not logged.
    const char *arguments;
} calls[] = {
    {SYS_fsync, "fsync", "f"},
    {SYS_fdatasync, "fdatasync", "f"},
    {SYS_renameat, "rename", "-p-p"},
    {SYS_renameat2, "rename", "-p-p"},
    {SYS_linkat, "link", "-p-p"},
    {SYS_unlinkat, "unlink", "-p"},
#ifdef SYS_rename
    {SYS_rename, "rename", "pp"},
    {SYS_link, "link", "pp"},
    {SYS_unlink, "unlink", "p"},
#endif
};

#define CALL_COUNT (sizeof calls / sizeof calls[0])

static char directory[PATH_MAX];
static pid_t program;

// Makes each of the calls wait for a response on the returned descriptor.
static int intercept_calls(void) {
    struct sock_filter filter[2 * CALL_COUNT + 2];
    unsigned short length = 0;
    filter[length++] = (struct sock_filter)BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr));
    for (size_t i = 0; i < CALL_COUNT; i++) {
        filter[length++] = (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, calls[i].number, 0, 1);
        filter[length++] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF);
    }
    filter[length++] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW);

    // Without WAIT_KILLABLE_RECV, a signal could restart a waiting call, which would then be counted twice.
    int flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV;
    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    int listener = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &(struct sock_fprog){length, filter});
    if (listener < 0) {
        err(FAILURE, "Cannot install the seccomp filter, which needs Linux 5.19 or later");
    }
    return listener;
}

// Reads the path that an argument names into a zeroed buffer. Returns false if the thread is not one of the program's.
static bool read_path(pid_t thread, char kind, unsigned long long argument, char *path) {
    char source[64];
    if (kind == 'f') {
        sprintf(source, "/proc/%d/task/%d/fd/%d", program, thread, (int)argument);
        return readlink(source, path, PATH_MAX - 1) > 0;
    }

    sprintf(source, "/proc/%d/task/%d/mem", program, thread);
    int memory = open(source, O_RDONLY);
    if (memory < 0 && (errno == ENOENT || errno == ESRCH)) {
        return false;
    }
    if (memory < 0 || pread(memory, path, PATH_MAX - 1, argument) < 0) {
        err(FAILURE, "Cannot read %s", source);
    }
    close(memory);

    // .NET and RocksDB pass only absolute paths. Fail if that changes, so that no call goes unnoticed.
    if (path[0] != '/' && path[0] != '\0') {
        errx(FAILURE, "The relative path '%s' is not supported.", path);
    }
    return true;
}

// Appends a path with '#' in place of each number, because checksums and times differ from run to run.
static void append_without_numbers(char *line, const char *path) {
    char *end = line + strlen(line);
    *end++ = ' ';
    while (*path != '\0') {
        size_t hex_digits = strspn(path, "0123456789abcdef");
        if (isdigit((unsigned char)*path) || hex_digits >= 16) {
            *end++ = '#';
            path += hex_digits;
        } else {
            *end++ = *path++;
        }
    }
    *end = '\0';
}

// Formats the line for a call. Returns false if the call is not a crash point.
static bool describe(const struct seccomp_notif *request, char *line) {
    const struct call *call = calls;
    while (call->number != request->data.nr) {
        call++;
    }

    strcpy(line, call->name);
    size_t prefix = strlen(directory);
    for (int i = 0; call->arguments[i] != '\0'; i++) {
        if (call->arguments[i] == '-') {
            continue;
        }

        char path[PATH_MAX] = "";
        if (!read_path(request->pid, call->arguments[i], request->data.args[i], path)
            || strncmp(path, directory, prefix) != 0) {
            return false;
        }

        // Deleting a file that does not exist changes nothing.
        if (strcmp(call->name, "unlink") == 0 && access(path, F_OK) != 0) {
            return false;
        }
        append_without_numbers(line, path[prefix] == '\0' ? "." : path + prefix + 1);
    }
    return true;
}

static _Noreturn void supervise(int listener, int log, const char *fatal_call, int occurrence) {
    for (int seen = 0;;) {
        struct seccomp_notif request = {0};
        if (ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &request) < 0) {
            if (errno == EINTR || errno == ENOENT) {
                continue;
            }
            err(FAILURE, "Cannot receive the next call");
        }

        char line[MAX_LINE];
        if (describe(&request, line)) {
            dprintf(log, "%s\n", line);
            if (strcmp(line, fatal_call) == 0 && ++seen == occurrence) {
                kill(program, SIGKILL);
                exit(0);
            }
        }

        struct seccomp_notif_resp response = {.id = request.id, .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE};
        ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &response);
    }
}

int main(int argc, char **argv) {
    if (argc < 6) {
        errx(FAILURE, "Usage: crash_at DIRECTORY LOG CALL OCCURRENCE PROGRAM [ARGUMENT...]");
    }

    int log = open(argv[2], O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (log < 0 || realpath(argv[1], directory) == NULL) {
        err(FAILURE, "Cannot open %s or %s", argv[1], argv[2]);
    }

    program = getpid();
    int listener = intercept_calls();
    pid_t supervisor = fork();
    if (supervisor < 0) {
        err(FAILURE, "Cannot start the supervisor");
    }
    if (supervisor == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        if (getppid() != program) {
            return 0;
        }
        supervise(listener, log, argv[3], atoi(argv[4]));
    }

    // With the Yama security module, a process needs this permission to read the memory of its parent.
    prctl(PR_SET_PTRACER, supervisor);
    execv(argv[5], argv + 5);
    err(FAILURE, "Cannot run %s", argv[5]);
}
