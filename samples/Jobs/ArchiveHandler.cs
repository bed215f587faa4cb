using Ordo.Client;

namespace Jobs;

/// <summary>Copies each report to the topic <c>archive</c>.</summary>
internal sealed class ArchiveHandler(IOrdoClient ordo, IHeldLock held) : ITopicMessageHandler
{
    public async Task HandleAsync(TopicMessage message, CancellationToken cancellationToken)
    {
        // After a crash, the last report can be delivered again. The idempotency key prevents a second copy.
        var report = message.Text;
        var key = $"{message.TopicId}:{message.Offset}";
        var archive = ordo.GetTopic("archive").WithFence(held.Fence);
        await archive.PublishAsync(report, idempotencyKey: key, cancellationToken: cancellationToken);
        Console.WriteLine($"archived {report}");
    }
}
