using System.Diagnostics;
using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Server.Backends.Etcd;

/// <summary>
/// Lets one thread at a time use the <see cref="EtcdLeader"/>, and passes on to the member what it says.
/// </summary>
/// <remarks>A loop of its own would cost each command two more wake-ups.</remarks>
internal sealed class LeaderGate(EtcdLeader leader, Action<MemberInput> post)
{
    private static readonly TimeSpan DiskLimit = TimeSpan.FromSeconds(30); // A disk that is full saves nothing, and does not say so.

    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private (Func<EtcdLeader, bool> IsDone, TaskCompletionSource Done)? _awaited;

    public static Instant Now => new((long)Stopwatch.GetElapsedTime(0).TotalMicroseconds);

    public T Ask<T>(Func<EtcdLeader, T> question)
    {
        lock (_lock)
        {
            return question(leader);
        }
    }

    public void Tell(Action<EtcdLeader> news)
    {
        lock (_lock)
        {
            news(leader);
            foreach (var message in leader.Messages)
            {
                post(new PeerInput(Formation.Carrier, message));
            }

            leader.Messages.Clear();
            if (_awaited is var (isDone, done) && isDone(leader))
            {
                _awaited = null;
                done.SetResult();
            }
        }
    }

    /// <summary>
    /// Waits for something that the member or its disk has to do; false when it does not come. One waits at a time.
    /// </summary>
    public async Task<bool> MemberAsync(Func<EtcdLeader, bool> isDone)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Tell(_ => _awaited = (isDone, done));
        return await Task.WhenAny(done.Task, _closed.Task, Task.Delay(DiskLimit)) == done.Task;
    }

    /// <summary>The member has ended: nobody waits for it any more.</summary>
    public void Close() => _closed.TrySetResult();
}
