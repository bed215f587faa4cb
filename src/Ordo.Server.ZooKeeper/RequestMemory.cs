using Ordo.Server.FlowControl;
using Ordo.Server.Runtime;

namespace Ordo.Server.ZooKeeper;

/// <summary>Counts the current request and the pending writes of a connection against its user's share.</summary>
/// <remarks>
/// The protocol has no "busy" error, so a connection waits for memory. It holds none for requests while it waits, so
/// connections cannot block each other forever. Only the connection's own task uses this class.
/// </remarks>
internal sealed class RequestMemory(ZooKeeperSession session, Flow flow, TimeProvider clock) : IDisposable
{
    private readonly FairPool.Reservation _reservation = session.Client.OpenReservation(flow.Memory, flow);

    /// <summary>What is reserved for the current request and its reply.</summary>
    public long CurrentBytes { get; private set; }

    /// <summary>The most that it makes sense to wait for.</summary>
    public long MaxBytes => flow.Memory.Capacity / 2;

    /// <summary>Raises <see cref="CurrentBytes"/> to at least this size, unless the user's share is used up.</summary>
    public bool TryGrowTo(long bytes)
    {
        if (bytes > CurrentBytes && !_reservation.TryAdd(bytes - CurrentBytes))
        {
            return false;
        }

        CurrentBytes = Math.Max(CurrentBytes, bytes);
        return true;
    }

    /// <summary>Sets <see cref="CurrentBytes"/> without waiting. This can evict any connection.</summary>
    public void Resize(long bytes)
    {
        if (bytes > CurrentBytes)
        {
            _reservation.Add(bytes - CurrentBytes);
        }
        else if (bytes < CurrentBytes)
        {
            _reservation.Release(CurrentBytes - bytes);
        }

        CurrentBytes = bytes;
        _reservation.Evicted.ThrowIfCancellationRequested();
    }

    /// <summary>Waits until <see cref="CurrentBytes"/> can have this size. No write may be pending.</summary>
    /// <remarks>The client's pings wait behind the request, so the wait ends while the session is alive.</remarks>
    public async Task WaitForAsync(long bytes)
    {
        Resize(0);
        using var timeout = new TimeoutSource(session.Timeout / 2, clock, session.Client.Disconnected);
        try
        {
            await _reservation.AddAsync(bytes, clock, timeout.Token);
            CurrentBytes = bytes;
        }
        catch (OperationCanceledException) when (session.Client.DisconnectReason is null)
        {
            throw new DisconnectException($"The user's share of memory had no space for {bytes} bytes in time.");
        }
    }

    /// <summary>Keeps the current bytes for a pending write until <see cref="Release"/>, and returns them.</summary>
    public long KeepForWrite()
    {
        var bytes = CurrentBytes;
        CurrentBytes = 0;
        return bytes;
    }

    public void Release(PendingWrite write) => _reservation.Release(write.MemoryBytes);

    public void Dispose() => _reservation.Dispose();
}
