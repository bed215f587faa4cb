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
    private readonly TaskCompletionSource _waitsCanceledSignal = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private (Func<EtcdLeaderAdapter, bool> Condition, TaskCompletionSource ConditionMetSignal)? _conditionWaiter;

    public static Instant Now => new((long)Stopwatch.GetElapsedTime(0).TotalMicroseconds);

    public T Query<T>(Func<EtcdLeaderAdapter, T> query)
    {
        lock (_lock)
        {
            return query(leader);
        }
    }

    public void UpdateAndPostMessages(Action<EtcdLeaderAdapter> update)
    {
        lock (_lock)
        {
            update(leader);
            foreach (var message in leader.MessagesToMember)
            {
                post(new PeerMessageInput(BootstrapMachine.ExternalBackendMemberId, message));
            }

            leader.MessagesToMember.Clear();
            if (_conditionWaiter is var (condition, completion) && condition(leader))
            {
                _conditionWaiter = null;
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
        UpdateAndPostMessages(_ => _conditionWaiter = (condition, completion));
        return await Task.WhenAny(completion.Task, _waitsCanceledSignal.Task, Task.Delay(WaitTimeout))
            == completion.Task;
    }

    /// <summary>The member has ended: nobody waits for it any more.</summary>
    public void CancelWaits() => _waitsCanceledSignal.TrySetResult();
}
