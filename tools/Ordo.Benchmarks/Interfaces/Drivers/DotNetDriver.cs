using Ordo.Benchmarks.Comparison;
using Ordo.Client;

namespace Ordo.Benchmarks.Interfaces.Drivers;

/// <summary>The .NET client, over the network or of an embedded member.</summary>
internal sealed class DotNetDriver(BenchCluster cluster, IOrdoClient client) : TaskDriver(cluster.Inputs)
{
    protected override Call? FindCall(string feature) =>
        feature switch
        {
            "ids" => async call => await client.GetSequence(call.Name).NextAsync(),
            "keys" => async call => await client.GetSequence(call.Name).NextAsync(call.Input),
            "numbers" => async call =>
                (await client.GetSequence(call.Name).NextNumberAsync(Workload.DocumentDate, call.Input)).Id,
            "publishing" => async call => await client.GetTopic(call.Name).PublishAsync(new NewMessage(call.Data)),
            "consuming" => ConsumeAsync,
            "locks" => LockAsync,
            "tree-reads" => async call => (await client.GetNode(call.Path).GetAsync())!.Data.Length,
            "tree-writes" => async call => (await client.GetNode(call.Path).UpdateAsync(call.Data)).Metadata!.Version,
            "tree-own-writes" => async call =>
                (await client.GetNode(call.OwnPath).UpdateAsync(call.Data)).Metadata!.Version,
            "tree-children" => async call => (await client.GetNode(call.Path).ListChildrenAsync()).Children.Count,
            "tree-descendants" => async call => (await client.GetNode(call.Path).GetSubtreeAsync()).Count - 1,
            "listings" => async call => await client.ListSequencesAsync(call.Name).CountAsync(),
            "exports" => async call => await client.GetSequence(call.Name).ListEntriesAsync().CountAsync(),
            "backups" => BackUpAsync,
            _ => null,
        };

    private async Task<long> ConsumeAsync(Request call)
    {
        using var done = new CancellationTokenSource();
        var count = 0;
        var offset = 0L;
        try
        {
            await client.GetTopic(call.Name).GetConsumer(call.Consumer).ConsumeAsync(HandleAsync, done.Token);
        }
        catch (OperationCanceledException) when (done.IsCancellationRequested)
        {
            // Only an exception ends a consumer.
        }

        return offset;

        Task HandleAsync(TopicMessage message, CancellationToken cancellationToken)
        {
            offset = message.Offset;
            return ++count == call.Size ? done.CancelAsync() : Task.CompletedTask;
        }
    }

    private async Task<long> LockAsync(Request call)
    {
        await using var held = await client.GetLock(call.LockName).AcquireAsync();
        return held.Token;
    }

    private async Task<long> BackUpAsync(Request call)
    {
        await using var file = File.Create(cluster.GetFile(call.Name));
        return await client.Admin.BackupAsync(file);
    }
}
