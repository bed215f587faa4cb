using Ordo.Server.Access;
using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server;

/// <summary>Limits the memory used by large request bodies, gRPC messages and responses that are in progress.</summary>
/// <remarks>
/// Quotas limit only the replicated state. Buffers need their own limit, because a slow client can keep a request or
/// response in memory for a long time. A user who is limited to a percentage of each quota may reserve the same
/// percentage of this memory.
/// </remarks>
internal sealed class RequestMemoryLimiter(long maxBytes, TimeProvider clock)
{
    /// <summary>
    /// A request body up to this size does not count against the memory limit, because it uses less memory than the
    /// connection itself.
    /// </summary>
    public const int MaxBytesWithoutReservation = 16 * 1024;

    public static readonly OperationError LimitReachedError = OperationError.Unavailable(
        "Busy: too many large requests are in progress at this member. Retry after a moment."
    );

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();
    private readonly Dictionary<ulong, long> _reservedBytesByUserId = [];
    private long _reservedBytes;

    /// <summary>
    /// Waits until enough memory is free for one page of a streamed response, and reserves that memory.
    /// </summary>
    /// <returns>The reservation, to be disposed once the page is sent, or null if the page is small.</returns>
    public async ValueTask<IDisposable?> WaitAndReserveAsync(Caller caller, long bytes, CancellationToken cancellation)
    {
        if (bytes <= MaxBytesWithoutReservation)
        {
            return null;
        }

        while (true)
        {
            if (TryReserve(caller.User, bytes) is { } reservation)
            {
                return reservation;
            }

            await Task.Delay(RetryInterval, clock, cancellation);
        }
    }

    /// <summary>Reserves memory. Returns null if the member or the user has reached the limit.</summary>
    public IDisposable? TryReserve(AccessUser? user, long bytes)
    {
        // Cap the reservation at half of the limit. A very large page could otherwise wait for memory forever.
        bytes = Math.Min(bytes, maxBytes / 2);
        var userId = user?.Id ?? 0;
        var userLimit = maxBytes * (user?.EffectiveQuotaPercent ?? 100) / 100;
        lock (_lock)
        {
            // A user with no other reservation may exceed the per-user limit. Otherwise, the user could never transfer
            // a message that is larger than the limit.
            var userBytes = _reservedBytesByUserId.GetValueOrDefault(userId);
            if (_reservedBytes + bytes > maxBytes || (userBytes > 0 && userBytes + bytes > userLimit))
            {
                return null;
            }

            _reservedBytes += bytes;
            _reservedBytesByUserId[userId] = userBytes + bytes;
            return new Reservation(this, userId, bytes);
        }
    }

    private void Release(ulong userId, long bytes)
    {
        lock (_lock)
        {
            _reservedBytes -= bytes;
            _reservedBytesByUserId[userId] -= bytes;
            if (_reservedBytesByUserId[userId] == 0)
            {
                _reservedBytesByUserId.Remove(userId);
            }
        }
    }

    private sealed class Reservation(RequestMemoryLimiter memory, ulong userId, long bytes) : IDisposable
    {
        public void Dispose() => memory.Release(userId, bytes);
    }
}
