using System.Diagnostics;
using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Server.Backends.Etcd;

/// <summary>
/// Lets one thread at a time use the <see cref="EtcdLeaderAdapter"/>, and passes on to the member what it says.
/// </summary>
/// <remarks>A loop of its own would cost each command two more wake-ups.</remarks>
internal sealed class SynchronizedEtcdLeaderAdapter(EtcdLeaderAdapter leader, Action<MemberInput> post)
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30); // A disk that is full saves nothing, and does not say so.

    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _closedSignal = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private (Func<EtcdLeaderAdapter, bool> Condition, TaskCompletionSource Completion)? _waiter;

    public static Instant Now => new((long)Stopwatch.GetElapsedTime(0).TotalMicroseconds);

    public T Query<T>(Func<EtcdLeaderAdapter, T> query)
    {
        lock (_lock)
        {
            return query(leader);
        }
    }

    public void Update(Action<EtcdLeaderAdapter> update)
    {
        lock (_lock)
        {
            update(leader);
            foreach (var message in leader.Outbox)
            {
                post(new PeerMessageInput(BootstrapMachine.ExternalBackendMemberId, message));
            }

            leader.Outbox.Clear();
            if (_waiter is var (condition, completion) && condition(leader))
            {
                _waiter = null;
                completion.SetResult();
            }
        }
    }

    /// <summary>
    /// Waits for something that the member or its disk has to do; false when it does not come. One waits at a time.
    /// </summary>
    public async Task<bool> WaitUntilAsync(Func<EtcdLeaderAdapter, bool> condition)
    {
        var completion = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Update(_ => _waiter = (condition, completion));
        return await Task.WhenAny(completion.Task, _closedSignal.Task, Task.Delay(WaitTimeout)) == completion.Task;
    }

    /// <summary>The member has ended: nobody waits for it any more.</summary>
    public void Close() => _closedSignal.TrySetResult();
}
