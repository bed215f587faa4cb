using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Grpc.Net.Client;
using Ordo.Protocol.V1;

namespace Ordo.Benchmarks.Interfaces.Drivers;

/// <summary>The generated gRPC stubs, on one connection to the leader. Only exports and backups are streams.</summary>
internal sealed class GrpcDriver : TaskDriver
{
    private readonly BenchCluster _cluster;
    private readonly GrpcChannel _channel;
    private readonly SequenceService.SequenceServiceClient _sequences;
    private readonly RegisterService.RegisterServiceClient _registers;
    private readonly TopicService.TopicServiceClient _topics;
    private readonly LockService.LockServiceClient _locks;
    private readonly NodeService.NodeServiceClient _nodes;
    private readonly Task<Lease> _lease;

    public GrpcDriver(BenchCluster cluster)
        : base(cluster.Inputs)
    {
        _cluster = cluster;
        _channel = cluster.Own(
            GrpcChannel.ForAddress(cluster.Endpoints[0], new() { HttpClient = cluster.CreateHttpClient() })
        );
        _sequences = new(_channel);
        _registers = new(_channel);
        _topics = new(_channel);
        _locks = new(_channel);
        _nodes = new(_channel);
        var leases = new LeaseService.LeaseServiceClient(_channel);
        _lease = leases.CreateLeaseAsync(new() { Ttl = TimeSpan.FromHours(1).ToDuration() }).ResponseAsync;
    }

    protected override Call? FindCall(string feature) =>
        feature switch
        {
            "ids" => call => NextAsync(new() { Name = call.Name }),
            "keys" => call => NextAsync(new() { Name = call.Name, IdempotencyKey = call.Input }),
            "numbers" => call =>
                NextAsync(
                    new()
                    {
                        Name = call.Name,
                        IdempotencyKey = call.Input,
                        Date = Fixtures.Date,
                    }
                ),
            "publishing" => PublishAsync,
            "consuming" => ConsumeAsync,
            "locks" => LockAsync,
            "tree-reads" => async call => (await _nodes.GetNodeAsync(new() { Path = call.Path })).Data.Length,
            "tree-writes" => async call =>
                (await _nodes.UpdateNodeAsync(new() { Path = call.Path, Data = GetData(call) })).Metadata.Version,
            "tree-own-writes" => async call =>
                (await _nodes.UpdateNodeAsync(new() { Path = call.OwnPath, Data = GetData(call) })).Metadata.Version,
            "tree-children" => call =>
                CountPagedAsync(async after =>
                {
                    var page = await _nodes.ListChildrenAsync(new() { Path = call.Path, After = after });
                    return (page.Children.Count, page.NextAfter);
                }),
            "tree-descendants" => async call =>
                (await _nodes.GetSubtreeAsync(new() { Path = call.Path })).Nodes.Count - 1,
            "listings" => call =>
                CountPagedAsync(async after =>
                {
                    var page = await _sequences.ListSequencesAsync(new() { Prefix = call.Name, After = after });
                    return (page.Sequences.Count, page.NextAfter);
                }),
            "exports" => call => CountEntriesAsync(new() { Name = call.Name }),
            "reports" => ReportAsync,
            "checks" => CheckAsync,
            "backups" => BackUpAsync,
            _ => null,
        };

    private static ByteString GetData(Request call) => ByteString.CopyFromUtf8(call.Input);

    private async Task<long> NextAsync(NextRequest request) => (await _sequences.NextAsync(request)).First;

    private async Task<long> PublishAsync(Request call)
    {
        var message = new NewMessage { Data = GetData(call) };
        return (await _topics.PublishAsync(new() { Name = call.Name, Messages = { message } })).First;
    }

    private async Task<long> ConsumeAsync(Request call)
    {
        var consumers = new ConsumerService.ConsumerServiceClient(_channel);
        await consumers.CreateConsumerAsync(new() { Topic = call.Name, Name = call.Consumer });
        var offset = 0L;
        for (var count = 0; count < call.Size; )
        {
            var page = await consumers.FetchMessagesAsync(new() { Topic = call.Name, Name = call.Consumer });
            await consumers.AcknowledgeAsync(
                new()
                {
                    Topic = call.Name,
                    Name = call.Consumer,
                    AckId = page.AckId,
                }
            );
            count += page.Messages.Count;
            offset = page.Messages[^1].Offset;
        }

        return offset;
    }

    private async Task<long> LockAsync(Request call)
    {
        var lease = await _lease;
        var grant = await _locks.AcquireLockAsync(new() { Name = call.LockName, LeaseId = lease.Id });
        await _locks.ReleaseLockAsync(new() { Name = call.LockName, LeaseId = lease.Id });
        return (long)grant.Token;
    }

    private async Task<long> CountEntriesAsync(ListEntriesRequest request)
    {
        using var pages = _registers.ListEntries(request);
        return await pages.ResponseStream.ReadAllAsync().Select(page => page.Entries.Count).SumAsync();
    }

    private async Task<long> ReportAsync(Request call)
    {
        await _registers.GetPeriodAsync(new() { Name = call.Name, Period = Fixtures.Period });
        await new AuditService.AuditServiceClient(_channel).ListAuditRecordsAsync(new() { Name = call.Name });
        return await CountEntriesAsync(
            new()
            {
                Name = call.Name,
                Period = Fixtures.Period,
                Exceptions = true,
            }
        );
    }

    private async Task<long> CheckAsync(Request call)
    {
        var file = ByteString.CopyFrom(await File.ReadAllBytesAsync(_cluster.GetFile(call.Name)));
        var check = await _registers.CheckNumbersAsync(new() { Name = call.Name, File = file });
        return check.DifferenceCount == 0 ? check.EntryCount : 0;
    }

    private async Task<long> BackUpAsync(Request call)
    {
        await using var file = File.Create(_cluster.GetFile(call.Name));
        using var backup = new ClusterService.ClusterServiceClient(_channel).Backup(new());
        await foreach (var chunk in backup.ResponseStream.ReadAllAsync())
        {
            await file.WriteAsync(chunk.Data.Memory);
        }

        return file.Length;
    }
}
