using Ordo.Replication;

namespace Ordo.Server.Etcd;

/// <summary>
/// Lets one thread at a time use an <see cref="EtcdLogMachine"/>, and posts its output to the member.
/// </summary>
/// <remarks>
/// The class uses a lock, because giving the machine its own event loop would add two thread wake-ups to every
/// command.
/// </remarks>
internal sealed class SynchronizedEtcdLogMachine(EtcdLogMachine machine, Action<MemberInput> post, TimeProvider clock)
{
    /// <summary>
    /// The longest time that <see cref="WaitUntilAsync"/> waits. Without a limit, waiting for a snapshot to be saved
    /// would never end on a full disk.
    /// </summary>
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _waitsCanceledSignal = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private (Func<EtcdLogMachine, bool> Condition, TaskCompletionSource ConditionMetSignal)? _conditionWaiter;

    public T Query<T>(Func<EtcdLogMachine, T> query)
    {
        lock (_lock)
        {
            return query(machine);
        }
    }

    public void Update(Action<EtcdLogMachine> update)
    {
        lock (_lock)
        {
            update(machine);
            foreach (var input in machine.InputsForMember)
            {
                post(input);
            }

            machine.InputsForMember.Clear();
            if (_conditionWaiter is var (condition, completion) && condition(machine))
            {
                _conditionWaiter = null;
                completion.SetResult();
            }
        }
    }

    /// <summary>Waits for the member to make a condition true. Only one task may wait at a time.</summary>
    /// <returns>False if the wait timed out or was canceled.</returns>
    public async Task<bool> WaitUntilAsync(Func<EtcdLogMachine, bool> condition)
    {
        var completion = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Update(_ => _conditionWaiter = (condition, completion));
        return await Task.WhenAny(completion.Task, _waitsCanceledSignal.Task, Task.Delay(WaitTimeout, clock))
            == completion.Task;
    }

    /// <summary>Ends the current and all future waits, because the member has stopped.</summary>
    public void CancelWaits() => _waitsCanceledSignal.TrySetResult();
}
