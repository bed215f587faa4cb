// Keeps a background garbage collection from pausing the native program.
//
// A collection of young objects first suspends all threads. The thread of a background collection stops only if
// g_fSuspensionPending is set, and Native AOT never sets it (https://github.com/dotnet/runtime/issues/132064). The
// whole process would wait until the old objects are marked, which can take longer than the election timeout.
//
// The linker routes the calls of ThreadStore::SuspendAllThreads through this function. The variable is a counter, so
// the function is harmless with a runtime that sets it too. Delete this file once global.json requires such a runtime.
#include <stdbool.h>

extern int g_fSuspensionPending;

void __real__ZN11ThreadStore17SuspendAllThreadsEb(void *store, bool wait_for_gc_event);

void __wrap__ZN11ThreadStore17SuspendAllThreadsEb(void *store, bool wait_for_gc_event)
{
    __atomic_add_fetch(&g_fSuspensionPending, 1, __ATOMIC_SEQ_CST);
    __real__ZN11ThreadStore17SuspendAllThreadsEb(store, wait_for_gc_event);
    __atomic_sub_fetch(&g_fSuspensionPending, 1, __ATOMIC_SEQ_CST);
}
