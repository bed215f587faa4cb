using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Ordo.Cli.Bench;
using Ordo.CommandLine;
using Ordo.Server.Backends.Etcd;

namespace Ordo.Benchmarks.Etcd;

/// <summary>Puts one etcd key per request, using one connection per member.</summary>
internal sealed class EtcdPutWorkload : IBenchmarkWorkload, IDisposable
{
    private static readonly TimeSpan LeaderWaitTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);
    private static readonly ByteString PutValue = ByteString.CopyFromUtf8("1");

    private readonly EtcdCluster _cluster;
    private readonly GrpcChannel[] _grpcChannels;
    private readonly KV.KVClient[] _kvClients;
    private int _runCount;
    private long _lastKeyNumber;

    public EtcdPutWorkload(EtcdCluster cluster)
    {
        _cluster = cluster;
        _grpcChannels =
        [
            .. cluster.Members.Select(member => GrpcChannel.ForAddress($"http://{member.Address}:{member.ApiPort}")),
        ];
        _kvClients = [.. _grpcChannels.Select(channel => new KV.KVClient(channel))];
    }

    /// <inheritdoc/>
    public int MemberCount => _grpcChannels.Length;

    /// <summary>
    /// Whether a client watches all keys that the benchmark writes. That client connects to the last etcd member in the
    /// list.
    /// </summary>
    public bool WatchesWrittenKeys { get; init; }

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
                    _grpcChannels.Select(channel =>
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
                // An etcd process that has just started may not be listening yet, so ignore the error and try again.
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
    public void RestartIdNumberingForNewRun()
    {
        _runCount++;
        _lastKeyNumber = 0;
        if (WatchesWrittenKeys && _runCount == 1)
        {
            _ = WatchKeysAndDiscardEventsAsync();
        }
    }

    private async Task WatchKeysAndDiscardEventsAsync()
    {
        try
        {
            using var watch = new Watch.WatchClient(_grpcChannels[^1]).Watch();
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
                // Discard the events. The watch exists only to include the cost of delivering them.
            }
        }
        catch (RpcException)
        {
            // The watch call fails when the benchmark ends and closes its connections, so this error is expected.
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
            throw new CommandException($"The etcd put failed: {failure.Message}");
        }
    }

    /// <inheritdoc/>
    public MemberResourceUsage GetTotalMemberResourceUsage() =>
        new(DiskFlushCount: null, MemberResourceUsage.SumProcessCpuTime(_cluster.EtcdProcessIds), AllocatedBytes: null);

    /// <inheritdoc/>
    public void Dispose() => Array.ForEach(_grpcChannels, channel => channel.Dispose());
}
