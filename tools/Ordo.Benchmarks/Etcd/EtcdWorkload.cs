using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Ordo.Cli.Bench;
using Ordo.CommandLine;
using Ordo.Server.Backends.Etcd;

namespace Ordo.Benchmarks.Etcd;

/// <summary>An etcd cluster under load: each request puts one key, over one connection for each member.</summary>
internal sealed class EtcdWorkload : IBenchmarkWorkload, IDisposable
{
    private static readonly TimeSpan LeaderWaitTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);
    private static readonly ByteString PutValue = ByteString.CopyFromUtf8("1");

    private readonly EtcdCluster _cluster;
    private readonly GrpcChannel[] _channels;
    private readonly KV.KVClient[] _kvClients;
    private int _runCount;
    private long _lastKeyNumber;

    /// <summary>Makes the connections; nothing is sent yet.</summary>
    public EtcdWorkload(EtcdCluster cluster)
    {
        _cluster = cluster;
        _channels =
        [
            .. cluster.Members.Select(member => GrpcChannel.ForAddress($"http://{member.Address}:{member.ApiPort}")),
        ];
        _kvClients = [.. _channels.Select(channel => new KV.KVClient(channel))];
    }

    /// <inheritdoc/>
    public int MemberCount => _channels.Length;

    /// <summary>
    /// Whether somebody watches all keys of the benchmark, over a member that need not be the one that is asked.
    /// </summary>
    public bool HasWatcher { get; init; }

    /// <inheritdoc/>
    public async Task<int> FindLeaderIndexAsync(CancellationToken stop)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stop);
        timeout.CancelAfter(LeaderWaitTimeout);
        while (true)
        {
            try
            {
                var callOptions = new CallOptions(
                    deadline: DateTime.UtcNow + CallTimeout,
                    cancellationToken: timeout.Token
                );
                var statuses = await Task.WhenAll(
                    _channels.Select(channel =>
                        new Maintenance.MaintenanceClient(channel)
                            .StatusAsync(new StatusRequest(), callOptions)
                            .ResponseAsync
                    )
                );
                if (
                    Array.FindIndex(statuses, status => status.Leader != 0 && status.Leader == status.Header.MemberId)
                    is >= 0
                        and var leader
                )
                {
                    return leader;
                }
            }
            catch (RpcException) when (!timeout.IsCancellationRequested)
            {
                // A process that has just started does not listen yet.
            }
            catch (Exception failure)
                when (failure is RpcException or OperationCanceledException && !stop.IsCancellationRequested)
            {
                throw new CommandException($"etcd has no leader after {LeaderWaitTimeout.TotalSeconds:0} s.");
            }

            await Task.Delay(50, stop);
        }
    }

    /// <inheritdoc/>
    public void BeginRun()
    {
        _runCount++;
        _lastKeyNumber = 0;
        if (HasWatcher && _runCount == 1)
        {
            _ = WatchAsync();
        }
    }

    private async Task WatchAsync()
    {
        try
        {
            using var watch = new Watch.WatchClient(_channels[^1]).Watch();
            await watch.RequestStream.WriteAsync(
                new WatchRequest
                {
                    CreateRequest = new WatchCreateRequest
                    {
                        Key = ByteString.CopyFromUtf8("bench-"),
                        RangeEnd = ByteString.CopyFromUtf8("bench."),
                    },
                }
            );
            while (await watch.ResponseStream.MoveNext(CancellationToken.None))
            {
                // What it says is of no use here; it has to be sent and read.
            }
        }
        catch (RpcException)
        {
            // The benchmark has ended.
        }
    }

    /// <inheritdoc/>
    public async ValueTask<long> RequestIdsAsync(int member)
    {
        var number = Interlocked.Increment(ref _lastKeyNumber);
        var key = ByteString.CopyFromUtf8(string.Create(CultureInfo.InvariantCulture, $"bench-{_runCount}/{number}"));
        try
        {
            await _kvClients[member]
                .PutAsync(new PutRequest { Key = key, Value = PutValue }, deadline: DateTime.UtcNow + CallTimeout);
            return number;
        }
        catch (RpcException failure)
        {
            throw new CommandException($"etcd does not take a key: {failure.Message}");
        }
    }

    /// <inheritdoc/>
    public MemberResourceUsage GetResourceUsage() =>
        new(DiskFlushCount: null, MemberResourceUsage.GetCpuTime(_cluster.ProcessIds), AllocatedBytes: null);

    /// <inheritdoc/>
    public void Dispose() => Array.ForEach(_channels, channel => channel.Dispose());
}
