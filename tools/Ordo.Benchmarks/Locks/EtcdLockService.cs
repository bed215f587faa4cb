using Google.Protobuf;
using Grpc.Net.Client;
using Ordo.Benchmarks.Locks.V3Lock;
using Ordo.Server.Backends.Etcd;
using Ordo.TestKit;
using LockClient = Ordo.Benchmarks.Locks.V3Lock.Lock.LockClient;

namespace Ordo.Benchmarks.Locks;

/// <summary>Uses etcd's lock API, through one connection for each member.</summary>
/// <remarks>Each caller gets a lease in advance. It outlasts the benchmark, so the caller never renews it.</remarks>
internal sealed class EtcdLockService(IEnumerable<EtcdServer> members) : ILockService, IDisposable
{
    private const long LeaseTtlSeconds = 24 * 60 * 60;

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(60);

    private readonly GrpcChannel[] _channels = [.. members.Select(member => GrpcChannel.ForAddress(member.ClientUrl))];

    public string Name => "etcd";

    private static DateTime Deadline => DateTime.UtcNow + CallTimeout;

    public async Task<AcquireLock> PrepareCallerAsync(int caller, string lockName)
    {
        var channel = _channels[caller % _channels.Length];
        var leases = new Lease.LeaseClient(channel);
        var lease = await leases.LeaseGrantAsync(new LeaseGrantRequest { TTL = LeaseTtlSeconds }, deadline: Deadline);
        var locks = new LockClient(channel);
        var request = new LockRequest { Name = ByteString.CopyFromUtf8(lockName), Lease = lease.ID };
        return async () => new HeldLock(locks, (await locks.LockAsync(request, deadline: Deadline)).Key);
    }

    public void Dispose() => Array.ForEach(_channels, channel => channel.Dispose());

    private sealed class HeldLock(LockClient locks, ByteString key) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync() =>
            await locks.UnlockAsync(new UnlockRequest { Key = key }, deadline: Deadline);
    }
}
