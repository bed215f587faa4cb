using Ordo.Client;

namespace Ordo.FaultInjector;

/// <summary>
/// Consumes a topic from the position that the cluster stores, dead-letters some messages, and replays them. In the
/// end, it must have processed every message exactly once, because its client retries each write until it is answered.
/// </summary>
internal sealed class DeadLetterWorkload(WorkloadClient client, Counter topic)
{
    /// <summary>Replays are rare enough that a snapshot often moves the dead letters to disk first.</summary>
    private const int StepsPerReplay = 20;

    private readonly List<Delivery> _processed = [];
    private bool _hasDeadLetters;

    public async Task RunAsync()
    {
        await using var api = new DotNetApi(client.Cluster, client.Cluster.Application);
        var consumer = api.Client.GetTopic(topic.Name).GetConsumer(client.Name);
        await consumer.CreateAsync();
        double completeAsOf = 0;
        await client.RepeatAsync(async () =>
        {
            completeAsOf = client.History.Now;
            await CatchUpAsync(consumer);
            return true;
        });

        // Replayed messages arrive late. Once sorted, a lost or repeated one breaks the consecutive offsets.
        var deliveries = _processed.OrderBy(delivery => delivery.Offset).ToList();
        client.History.Add(new ConsumerLog(client.Name, topic.Name, deliveries, completeAsOf));
    }

    /// <summary>Processes the messages that exist now. The first one becomes a dead letter.</summary>
    private async Task CatchUpAsync(ITopicConsumer consumer)
    {
        var page = await FetchAsync();
        var endOffset = page.Consumer.NextOffset + page.Consumer.Lag;
        if (page.Messages is [var first, ..] && await TryDeadLetterAsync(consumer, first))
        {
            _hasDeadLetters = true;
            await client.Set.PauseAsync();
        }

        if (_hasDeadLetters && (client.Set.IsStopping || Random.Shared.OneIn(StepsPerReplay)))
        {
            await consumer.ReplayAsync();
            _hasDeadLetters = false;
        }

        page = await FetchAsync();
        while (page.Consumer.Replaying || page.Consumer.NextOffset < endOffset)
        {
            if (!page.Consumer.Replaying && Random.Shared.OneIn(5))
            {
                await MoveBeforeAcknowledgingAsync(consumer, page);
            }
            else
            {
                _processed.AddRange(page.Messages.Select(message => new Delivery(message.Offset, message.Text)));
                await consumer.AcknowledgeAsync(page.AckId!);
            }

            page = await FetchAsync();
        }

        Task<ConsumerMessagePage> FetchAsync() => consumer.FetchAsync(cancellationToken: client.Set.Aborted);
    }

    /// <summary>Returns false if the cluster has rejected the copy because a fault has filled a disk.</summary>
    private async Task<bool> TryDeadLetterAsync(ITopicConsumer consumer, TopicMessage message)
    {
        try
        {
            // All workloads share the dead-letter topic, so each replay must pass over the letters of the others.
            await consumer.DeadLetterAsync(message.AckId!, $"{topic.Name}.failed", attempts: 1, "Failed on purpose.");
            return true;
        }
        catch (OrdoRejectedException rejection) when (rejection.ErrorCode == OrdoErrorCode.DiskSpaceLow)
        {
            return false;
        }
    }

    /// <summary>If this acknowledgment took effect, the page would be missing from the processed messages.</summary>
    private async Task MoveBeforeAcknowledgingAsync(ITopicConsumer consumer, ConsumerMessagePage page)
    {
        await consumer.UpdateAsync(page.Consumer.NextOffset);
        await client.TryAsync(AcknowledgeAsync, nameof(OrdoErrorCode.ConsumerMoved));

        async Task<bool> AcknowledgeAsync()
        {
            await consumer.AcknowledgeAsync(page.AckId!);
            return true;
        }
    }
}
