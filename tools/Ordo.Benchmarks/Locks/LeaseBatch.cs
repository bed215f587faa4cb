using System.Diagnostics;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Ordo.Protocol.V1;

namespace Ordo.Benchmarks.Locks;

/// <summary>Leases that are renewed by one keep-alive request.</summary>
internal sealed class LeaseBatch(LeaseService.LeaseServiceClient client, TimeSpan ttl)
{
    private const int ConcurrentGrants = 64;
    private const int KeepAlivesPerTtl = 4; // The same as in the .NET client.

    private ulong[] _ids = [];

    /// <summary>When the last acknowledged request was sent. The leases must last for a TTL from then on.</summary>
    private long _renewedAt;

    /// <summary>The number of leases that the last keep-alive reported as ended.</summary>
    public int ExpiredCount { get; private set; }

    public int FailedKeepAliveCount { get; private set; }

    /// <summary>
    /// The longest time from sending one acknowledged request to the acknowledgment of the next. If this is less than
    /// the TTL, every expiry was wrong.
    /// </summary>
    public TimeSpan LongestRenewalInterval { get; private set; }

    public Task GrantAsync(int count, CancellationToken stop)
    {
        _ids = new ulong[count];
        _renewedAt = Stopwatch.GetTimestamp();
        var request = new CreateLeaseRequest { Ttl = ttl.ToDuration() };
        var options = new ParallelOptions { MaxDegreeOfParallelism = ConcurrentGrants, CancellationToken = stop };
        return Parallel.ForAsync(0, count, options, async (index, cancellation) =>
            _ids[index] = (await client.CreateLeaseAsync(request, cancellationToken: cancellation)).Id
        );
    }

    /// <summary>Renews the leases periodically, and one last time when <paramref name="end"/> completes.</summary>
    public async Task KeepAliveAsync(Task end, CancellationToken stop)
    {
        while (await Task.WhenAny(end, Task.Delay(ttl / KeepAlivesPerTtl, stop)) != end)
        {
            stop.ThrowIfCancellationRequested();
            try
            {
                await RenewAsync(stop);
            }
            catch (RpcException)
            {
                FailedKeepAliveCount++;
            }
        }

        await RenewAsync(stop);
    }

    private async Task RenewAsync(CancellationToken stop)
    {
        var sentAt = Stopwatch.GetTimestamp();
        var request = new BatchKeepAliveRequest { Ids = { _ids } };
        var reply = await client.BatchKeepAliveAsync(request, cancellationToken: stop);
        var interval = Stopwatch.GetElapsedTime(_renewedAt);
        LongestRenewalInterval = interval > LongestRenewalInterval ? interval : LongestRenewalInterval;
        ExpiredCount = _ids.Length - reply.RenewedIds.Count;
        _renewedAt = sentAt;
    }
}
