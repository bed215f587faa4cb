using System.Runtime.CompilerServices;
using System.Text;

namespace Ordo.Client;

/// <summary>Provides convenience methods for topics, such as publishing text and reading as a consumer.</summary>
public static class TopicExtensions
{
    /// <summary>
    /// Saves a checkpoint of the state that results from applying all messages up to and including
    /// <paramref name="lastMessage"/>.
    /// </summary>
    /// <param name="topic">The topic that the message was read from.</param>
    /// <param name="lastMessage">The last message that was applied to the state.</param>
    /// <param name="state">The state, of at most 64 MiB.</param>
    /// <param name="cancellationToken">Ends the wait. The checkpoint may still be saved.</param>
    /// <returns>A task that completes when the checkpoint is saved.</returns>
    /// <inheritdoc cref="ITopic.SaveCheckpointAsync" path="/exception"/>
    public static Task SaveCheckpointAsync(
        this ITopic topic,
        TopicMessage lastMessage,
        ReadOnlyMemory<byte> state,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(topic);
        ArgumentNullException.ThrowIfNull(lastMessage);
        return topic.SaveCheckpointAsync(
            new TopicCheckpoint(lastMessage.Offset, state, lastMessage.TopicId),
            cancellationToken
        );
    }

    /// <summary>
    /// Makes replicas skip the message at an offset. This overload does not check whether the topic was removed and
    /// created again since you read the offset.
    /// </summary>
    /// <param name="topic">The topic.</param>
    /// <param name="offset">The offset of the message.</param>
    /// <param name="cancellationToken">Ends the wait. The message may still be skipped.</param>
    /// <returns>A task that completes when the message is marked as skipped.</returns>
    /// <inheritdoc cref="ITopic.SkipAsync" path="/exception"/>
    public static Task SkipAsync(this ITopic topic, long offset, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(topic);
        return topic.SkipAsync(offset, topicId: 0, cancellationToken);
    }

    /// <summary>How often a consumer's offset is stored while messages keep arriving.</summary>
    private static readonly TimeSpan CursorCommitInterval = TimeSpan.FromSeconds(1);

    /// <summary>Publishes one text as a UTF-8 message of type <c>text/plain</c>.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="text">The text, of at most 1,000,000 bytes in UTF-8.</param>
    /// <param name="idempotencyKey">A key that makes a retry from any process safe, or null.</param>
    /// <param name="expectedOffset">The offset that the message must get, or null for any.</param>
    /// <param name="cancellationToken">Ends the wait. The message may still be published.</param>
    /// <returns>The offset of the message.</returns>
    /// <inheritdoc cref="ITopic.PublishAsync(IReadOnlyList{NewMessage}, string?, long?, CancellationToken)"
    ///     path="/exception"/>
    public static ValueTask<long> PublishAsync(
        this ITopic topic,
        string text,
        string? idempotencyKey = null,
        long? expectedOffset = null,
        CancellationToken cancellationToken = default
    ) =>
        (topic ?? throw new ArgumentNullException(nameof(topic))).PublishAsync(
            Encoding.UTF8.GetBytes(text),
            "text/plain",
            idempotencyKey,
            expectedOffset,
            cancellationToken
        );

    /// <summary>
    /// Reads as a named consumer. The cluster stores the consumer's offset, so any process can resume the read.
    /// </summary>
    /// <remarks>
    /// Delivery is at least once. A message counts as processed when you request the next one. The offset is stored
    /// about once a second, so the last messages can be delivered again after a crash. A new consumer starts at the
    /// first retained message. On a handle from <see cref="ITopic.WithFence"/>, the read fails with
    /// <see cref="OrdoErrorCode.StaleFencingToken"/> when it tries to store an offset after the lock is lost.
    /// Without write permission on <c>TOPIC/CONSUMER</c>, it fails at that point with
    /// <see cref="OrdoErrorCode.Forbidden"/>.
    /// </remarks>
    /// <param name="topic">The topic.</param>
    /// <param name="consumer">The name of the consumer, with the same rules as the name of a topic.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The messages in order. The enumeration ends only with an exception, such as a cancellation.</returns>
    /// <inheritdoc cref="ITopic.ReadAsync" path="/exception"/>
    public static async IAsyncEnumerable<TopicMessage> ReadAsync(
        this ITopic topic,
        string consumer,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(topic);
        ClientLimits.CheckName(consumer, "consumer");
        var topicInfo = await topic.GetAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
        var committed = new TopicCursor(
            topicInfo?.ConsumerOffsets.GetValueOrDefault(consumer) ?? 0,
            topicInfo?.Id ?? 0
        );
        var processed = committed;
        using var stopSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var messages = topic.ReadAsync(committed, stopSource.Token).GetAsyncEnumerator(stopSource.Token);
        var moveNext = Task.FromResult(true);
        try
        {
            var clock = ClientClock.Of(topic);
            var committedAt = clock.GetTimestamp();
            while (true)
            {
                moveNext = messages.MoveNextAsync().AsTask();
                if (
                    processed != committed
                    && await WaitForMessageOrCommitDueAsync(moveNext, committedAt, clock).ConfigureAwait(false)
                )
                {
                    committedAt = clock.GetTimestamp();
                    committed = await TryCommitCursorAsync(topic, consumer, processed).ConfigureAwait(false)
                        ? processed
                        : committed;
                }

                if (!await moveNext.ConfigureAwait(false))
                {
                    yield break;
                }

                yield return messages.Current;
                processed = messages.Current.NextCursor;
            }
        }
        finally
        {
            await stopSource.CancelAsync().ConfigureAwait(false);
            // An enumerator must not be disposed while MoveNextAsync is running.
            await ((Task)moveNext).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await messages.DisposeAsync().ConfigureAwait(false);
            if (processed != committed)
            {
                await CommitLastCursorAsync(topic, consumer, processed).ConfigureAwait(false);
            }
        }
    }

    private static async Task CommitLastCursorAsync(ITopic topic, string consumer, TopicCursor cursor)
    {
        try
        {
            await TryCommitCursorAsync(topic, consumer, cursor).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not OrdoRejectedException { ErrorCode: OrdoErrorCode.Forbidden })
        {
            // The read is already ending, and a lost lock must not hide the reason. Only a missing permission is
            // reported, because every short read would otherwise repeat the same messages without an error.
        }
    }

    /// <summary>
    /// Tries to store a consumer's offset. A failure does not end the read, because the offset can be stored later.
    /// </summary>
    /// <exception cref="OrdoRejectedException">The fence is stale, or the user may not move the consumer.</exception>
    private static async Task<bool> TryCommitCursorAsync(ITopic topic, string consumer, TopicCursor cursor)
    {
        try
        {
            await topic
                .SetConsumerOffsetAsync(consumer, cursor, cancellationToken: CancellationToken.None)
                .ConfigureAwait(false);
            return true;
        }
        catch (OrdoRejectedException rejection)
            when (rejection.ErrorCode is OrdoErrorCode.StaleFencingToken or OrdoErrorCode.Forbidden)
        {
            throw;
        }
        catch (Exception failure) when (failure is OrdoException or ObjectDisposedException)
        {
            return false;
        }
    }

    /// <summary>
    /// Waits until the next message arrives or it is time to store the consumer's offset. Returns true if the offset
    /// should be stored now.
    /// </summary>
    private static async Task<bool> WaitForMessageOrCommitDueAsync(Task moveNext, long committedAt, TimeProvider clock)
    {
        var remaining = CursorCommitInterval - clock.GetElapsedTime(committedAt);
        if (remaining > TimeSpan.Zero && !moveNext.IsCompleted)
        {
            await moveNext.WaitAsync(remaining, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return !moveNext.IsCompleted || remaining <= TimeSpan.Zero;
    }
}
