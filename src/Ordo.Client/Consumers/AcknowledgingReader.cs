using System.Runtime.CompilerServices;

namespace Ordo.Client;

/// <summary>Implements <see cref="ITopicConsumer.ConsumeAsync"/> by fetching and acknowledging pages.</summary>
internal sealed class AcknowledgingReader(OrdoClient client, ITopic topic, ConsumerHandle consumer)
{
    private const int PageSize = 1000;

    private static readonly TimeSpan FetchWait = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan AcknowledgeInterval = TimeSpan.FromSeconds(1);

    private TimeSpan Now => client.Settings.ElapsedSinceCreation;

    public async IAsyncEnumerable<TopicMessage> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        // The read counts as one wait even between its fetches, so that a newer subscription cannot take its place.
        using var counted = client.MessageWaits.Enter();
        if (await consumer.GetAsync(cancellationToken).ConfigureAwait(false) is null)
        {
            await ConsumerCreation
                .CreateWhenTopicExistsAsync(topic, consumer.Name, TopicStart.Oldest, cancellationToken)
                .ConfigureAwait(false);
        }

        // The ack ID of what the caller has processed, until it is acknowledged.
        string? processed = null;
        try
        {
            while (true)
            {
                var page = await RetryAsync(FetchAsync, cancellationToken).ConfigureAwait(false);
                var acknowledgeAt = Now + AcknowledgeInterval;
                processed = page.Messages.Count == 0 ? page.AckId : null;

                // A slow caller gets only a part of the page. The next fetch then also shows a move or a replay.
                foreach (var message in page.Messages.TakeWhile(_ => Now < acknowledgeAt))
                {
                    yield return message;
                    processed = message.AckId;
                    cancellationToken.ThrowIfCancellationRequested();
                }

                if (processed is { } ackId)
                {
                    await RetryAsync(token => TryAcknowledgeAsync(ackId, token), cancellationToken)
                        .ConfigureAwait(false);
                    processed = null;
                }
            }
        }
        finally
        {
            if (processed is not null)
            {
                // The read is already ending, and a failure here must not hide the reason.
                Task last = TryAcknowledgeAsync(processed, CancellationToken.None);
                await last.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private Task<ConsumerMessagePage> FetchAsync(CancellationToken cancellationToken) =>
        consumer.FetchPageAsync(PageSize, FetchWait, after: null, cancellationToken);

    /// <summary>Returns false if the consumer was moved. The next fetch then continues at its new position.</summary>
    private Task<bool> TryAcknowledgeAsync(string ackId, CancellationToken cancellationToken) =>
        Rejections.TryAsync(consumer.AcknowledgeAsync(ackId, cancellationToken), OrdoErrorCode.ConsumerMoved);

    private Task<T> RetryAsync<T>(Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken) =>
        client.ReadInvoker.RetryThroughOutagesAsync(call, cancellationToken);
}
