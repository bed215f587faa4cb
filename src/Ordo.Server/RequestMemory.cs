using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Ordo.Server.Access;
using Ordo.Server.Rest;
using Ordo.State;

namespace Ordo.Server;

/// <summary>Limits the memory used by large request bodies and gRPC messages that are in progress.</summary>
/// <remarks>
/// Quotas limit the state, but a body uses memory before its command is proposed. Each user may use the same share of
/// this limit as of the quotas, so one user's slow uploads cannot block the others.
/// </remarks>
internal sealed class RequestMemory(long maxBytes)
{
    /// <summary>A body up to this size uses less memory than its connection, so it needs no reservation.</summary>
    public const int SmallBodyBytes = 16 * 1024;

    public static readonly Problem Busy = Problem.NotDone(
        "not-done",
        "Busy: too many large requests are in progress at this member. Retry after a moment."
    );

    private readonly Lock _lock = new();
    private readonly Dictionary<ulong, long> _bytesByUser = [];
    private long _bytes;

    /// <summary>Reserves memory until the request ends. Returns the error if there is not enough.</summary>
    public static Problem? Reserve(HttpContext context, long bytes)
    {
        var memory = context.RequestServices.GetRequiredService<RequestMemory>();
        if (memory.TryReserve(Caller.Of(context).User, bytes) is not { } reservation)
        {
            return Busy;
        }

        context.Response.RegisterForDispose(reservation);
        return null;
    }

    /// <summary>Reserves memory. Returns null if the member or the user has reached the limit.</summary>
    public IDisposable? TryReserve(AccessUser? user, long bytes)
    {
        var userId = user?.Id ?? 0;
        var userLimit = maxBytes * (user?.EffectiveQuotaPercent ?? 100) / 100;
        lock (_lock)
        {
            // A user's first request is exempt from the share, which could be smaller than one message.
            var userBytes = _bytesByUser.GetValueOrDefault(userId);
            if (_bytes + bytes > maxBytes || (userBytes > 0 && userBytes + bytes > userLimit))
            {
                return null;
            }

            _bytes += bytes;
            _bytesByUser[userId] = userBytes + bytes;
            return new Reservation(this, userId, bytes);
        }
    }

    private void Release(ulong userId, long bytes)
    {
        lock (_lock)
        {
            _bytes -= bytes;
            _bytesByUser[userId] -= bytes;
            if (_bytesByUser[userId] == 0)
            {
                _bytesByUser.Remove(userId);
            }
        }
    }

    private sealed class Reservation(RequestMemory memory, ulong userId, long bytes) : IDisposable
    {
        public void Dispose() => memory.Release(userId, bytes);
    }
}
