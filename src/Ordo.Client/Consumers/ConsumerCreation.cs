namespace Ordo.Client;

/// <summary>Creates the consumers of applications, which may start before their topics exist.</summary>
internal static class ConsumerCreation
{
    /// <summary>All messages of such a topic are newer than the application, so it must get each of them.</summary>
    public static TopicStart StartOfAwaitedTopic => 1;

    public static bool IsMissing(OrdoRejectedException rejection) =>
        rejection.ErrorCode is OrdoErrorCode.ConsumerNotFound or OrdoErrorCode.TopicNotFound;

    /// <summary>
    /// Creates a consumer, after waiting for the first message of its topic if there is no topic yet.
    /// </summary>
    public static async Task CreateWhenTopicExistsAsync(
        ITopic topic,
        string name,
        TopicStart start,
        CancellationToken cancellationToken
    )
    {
        if (await topic.GetAsync(cancellationToken: cancellationToken).ConfigureAwait(false) is null)
        {
            await topic
                .WatchAsync(TopicStart.Oldest, cancellationToken: cancellationToken)
                .FirstAsync(cancellationToken)
                .ConfigureAwait(false);
            start = StartOfAwaitedTopic;
        }

        await topic.GetConsumer(name).CreateAsync(start, cancellationToken).ConfigureAwait(false);
    }
}
