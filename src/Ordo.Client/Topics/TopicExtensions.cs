using System.Runtime.CompilerServices;
using System.Text;

namespace Ordo.Client;

/// <summary>Shorter ways to publish and to read.</summary>
public static class TopicExtensions
{
    /// <summary>Saves a state that covers all messages up to and including <paramref name="lastMessage"/>.</summary>
    /// <param name="topic">The topic that the message was read from.</param>
    /// <param name="lastMessage">The last message that was applied to the state.</param>
    /// <param name="state">The state, of at most 64 MiB.</param>
    /// <param name="cancellationToken">Ends the wait. The checkpoint may still be saved.</param>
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

    /// <summary>Makes replicas skip the message at an offset, in whichever topic has the name now.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="offset">The offset of the message.</param>
    /// <param name="cancellationToken">Ends the wait. The message may still be skipped.</param>
    /// <inheritdoc cref="ITopic.SkipAsync" path="/exception"/>
    public static Task SkipAsync(this ITopic topic, long offset, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(topic);
        return topic.SkipAsync(offset, topicId: 0, cancellationToken);
    }

    /// <summary>How often the place of a reader is kept while messages come all the time.</summary>
    private static readonly TimeSpan CursorCommitInterval = TimeSpan.FromSeconds(1);

    /// <summary>Publishes one text as a UTF-8 message of type <c>text/plain</c>.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="text">The text, of at most 1,000,000 bytes in UTF-8.</param>
    /// <param name="idempotencyKey">A key that makes a retry from any process safe, or null.</param>
    /// <param name="expectedOffset">The offset that the message must get, or null for any.</param>
    /// <param name="cancellationToken">Ends the wait. The message may still be published.</param>
    /// <returns>The offset of the message.</returns>
    /// <inheritdoc cref="ITopic.PublishAsync(IReadOnlyList{NewMessage}, string?, long?, CancellationToken)" path="/exception"/>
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
    /// Reads on where the reader of this name left off, in whichever process; its place is kept in the cluster.
    /// </summary>
    /// <remarks>
    /// A message is done with when the next one is asked for. Its place is kept within a second, so that after a crash
    /// the last messages may come once more; a reader that is new begins with the first message that is kept.
    /// </remarks>
    /// <param name="topic">The topic.</param>
    /// <param name="consumer">The name, as a topic's.</param>
    /// <param name="cancellationToken">Ends the reading.</param>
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
            var committedAt = Environment.TickCount64;
            while (true)
            {
                moveNext = messages.MoveNextAsync().AsTask();
                if (
                    processed != committed
                    && await WaitForMessageOrCommitDueAsync(moveNext, committedAt).ConfigureAwait(false)
                )
                {
                    committedAt = Environment.TickCount64;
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
            if (processed != committed)
            {
                await TryCommitCursorAsync(topic, consumer, processed).ConfigureAwait(false);
            }

            await stopSource.CancelAsync().ConfigureAwait(false);
            await ((Task)moveNext).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // Nothing may be under way when the reading is closed.
            await messages.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Keeps the place of a reader. That it cannot be kept now ends no reading: the next one will be.
    /// </summary>
    private static async Task<bool> TryCommitCursorAsync(ITopic topic, string consumer, TopicCursor cursor)
    {
        try
        {
            await topic
                .SetConsumerOffsetAsync(consumer, cursor, cancellationToken: CancellationToken.None)
                .ConfigureAwait(false);
            return true;
        }
        catch (Exception failure) when (failure is OrdoException or ObjectDisposedException)
        {
            return false;
        }
    }

    /// <summary>Waits for the next message, but not longer than the place may stay unkept.</summary>
    private static async Task<bool> WaitForMessageOrCommitDueAsync(Task moveNext, long committedAt)
    {
        var remaining = CursorCommitInterval - TimeSpan.FromMilliseconds(Environment.TickCount64 - committedAt);
        if (remaining > TimeSpan.Zero && !moveNext.IsCompleted)
        {
            await Task.WhenAny(moveNext, Task.Delay(remaining)).ConfigureAwait(false);
        }

        return !moveNext.IsCompleted || remaining <= TimeSpan.Zero;
    }
}
