using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Ordo.Cli.Bench;
using Ordo.CommandLine;
using Ordo.Server.Backends.Etcd;

namespace Ordo.Benchmarks.Etcd;

/// <summary>An etcd cluster under load: each request puts one key, over one connection for each member.</summary>
internal sealed class EtcdLoad : ILoad, IDisposable
{
    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan CallLimit = TimeSpan.FromSeconds(10);
    private static readonly ByteString Value = ByteString.CopyFromUtf8("1");

    private readonly EtcdCluster _cluster;
    private readonly GrpcChannel[] _channels;
    private readonly KV.KVClient[] _keys;
    private int _runs;
    private long _number;

    /// <summary>Makes the connections; nothing is sent yet.</summary>
    public EtcdLoad(EtcdCluster cluster)
    {
        _cluster = cluster;
        _channels =
        [
            .. cluster.Places.Select(member => GrpcChannel.ForAddress($"http://{member.Address}:{member.ApiPort}")),
        ];
        _keys = [.. _channels.Select(channel => new KV.KVClient(channel))];
    }

    /// <inheritdoc/>
    public int Members => _channels.Length;

    /// <summary>
    /// Whether somebody watches all keys of the benchmark, over a member that need not be the one that is asked.
    /// </summary>
    public bool Watches { get; init; }

    /// <inheritdoc/>
    public async Task<int> LeaderAsync(CancellationToken stop)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        limit.CancelAfter(StartLimit);
        while (true)
        {
            try
            {
                var call = new CallOptions(deadline: DateTime.UtcNow + CallLimit, cancellationToken: limit.Token);
                var views = await Task.WhenAll(
                    _channels.Select(channel =>
                        new Maintenance.MaintenanceClient(channel).StatusAsync(new StatusRequest(), call).ResponseAsync
                    )
                );
                if (
                    Array.FindIndex(views, view => view.Leader != 0 && view.Leader == view.Header.MemberId)
                    is >= 0
                        and var leader
                )
                {
                    return leader;
                }
            }
            catch (RpcException) when (!limit.IsCancellationRequested)
            {
                // A process that has just started does not listen yet.
            }
            catch (Exception failure)
                when (failure is RpcException or OperationCanceledException && !stop.IsCancellationRequested)
            {
                throw new CommandException($"etcd has no leader after {StartLimit.TotalSeconds:0} s.");
            }

            await Task.Delay(50, stop);
        }
    }

    /// <inheritdoc/>
    public void Begin()
    {
        _runs++;
        _number = 0;
        if (Watches && _runs == 1)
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
    public async ValueTask<long> AskAsync(int member)
    {
        var number = Interlocked.Increment(ref _number);
        var key = ByteString.CopyFromUtf8(string.Create(CultureInfo.InvariantCulture, $"bench-{_runs}/{number}"));
        try
        {
            await _keys[member]
                .PutAsync(new PutRequest { Key = key, Value = Value }, deadline: DateTime.UtcNow + CallLimit);
            return number;
        }
        catch (RpcException failure)
        {
            throw new CommandException($"etcd does not take a key: {failure.Message}");
        }
    }

    /// <inheritdoc/>
    public MemberCosts Costs() => new(Flushes: null, MemberCosts.CpuOf(_cluster.Processes), Bytes: null);

    /// <inheritdoc/>
    public void Dispose() => Array.ForEach(_channels, channel => channel.Dispose());
}
