using System.Text;
using Ordo.Client;

namespace Ordo.FaultInjector;

/// <summary>Uses the .NET client, which retries and fails over by itself.</summary>
internal sealed class DotNetApi(Cluster cluster, User user) : IApi
{
    /// <summary>Its timeout outlasts every fault, so a call that hangs is reported instead of being repeated.</summary>
    public OrdoClient Client { get; } = cluster.CreateClient(user, TimeSpan.FromMinutes(10));

    private ISequence Invoices => Client.GetSequence(Counter.Invoices.SequenceName);

    public async Task<Reply> WriteAsync(Write write)
    {
        switch (write.Counter)
        {
            case Counter.Sequence(var name):
                return new Reply(await Client.GetSequence(name).NextAsync(write.Key));

            case Counter.Invoices { Date: var date }:
                return new Reply((await Invoices.NextNumberAsync(date, write.Key)).Id);

            case Counter.Topic(var name):
                var topic = write.Fence is { } fence ? Client.GetTopic(name).WithFence(fence) : Client.GetTopic(name);
                return new Reply(await topic.PublishAsync(write.Data, idempotencyKey: write.Key));

            case Counter.Node(var path):
                var metadata = (await Client.GetNode(path).UpdateAsync(write.Data)).Metadata!;
                return new Reply(metadata.Version, metadata.ModifiedPosition);

            default:
                throw new NotSupportedException();
        }
    }

    public async Task<Reply> ReadAsync(Counter counter)
    {
        switch (counter)
        {
            case Counter.Sequence(var name):
                return new Reply((await Client.GetSequence(name).GetAsync() ?? throw NotFound()).LastId);

            case Counter.Invoices { Date: var date }:
                return new Reply((await Invoices.PreviewNumberAsync(date)).Id - 1);

            case Counter.Topic(var name):
                return new Reply((await Client.GetTopic(name).GetAsync() ?? throw NotFound()).LastOffset);

            case Counter.Node(var path):
                var node = await Client.GetNode(path).GetAsync() ?? throw NotFound();
                return new Reply(node.Metadata.Version, WriteId: Encoding.UTF8.GetString(node.Data.Span));

            default:
                throw new NotSupportedException();
        }

        ErrorResponseException NotFound() => new("NotFound", $"{counter.Name} does not exist.");
    }

    public ValueTask DisposeAsync() => Client.DisposeAsync();
}
