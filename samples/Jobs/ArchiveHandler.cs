using Ordo.Client;

namespace Jobs;

/// <summary>Copies each report to the topic <c>archive</c>.</summary>
internal sealed class ArchiveHandler(IOrdoClient ordo, IHeldLock held) : ITopicMessageHandler
{
    public async Task HandleAsync(TopicMessage message, CancellationToken cancellationToken)
    {
        // After a crash, a report can be delivered again. Its name as the idempotency key prevents a second copy.
        // A restore undoes the copy together with its key. For an effect outside Ordo, such as an invoice, the key is
        // not enough, and the handler must first look in its own database.
        var report = message.Text;
        var archive = ordo.GetTopic("archive").WithFence(held.Fence);
        await archive.PublishAsync(report, idempotencyKey: report, cancellationToken: cancellationToken);
        Console.WriteLine($"archived {report}");
    }
}
