using System.Runtime.CompilerServices;
using System.Text;

namespace Ordo.Client;

/// <summary>Shorter ways to publish and to read.</summary>
public static class TopicExtensions
{
    /// <summary>Saves a state that covers all messages up to and including <paramref name="last"/>.</summary>
    /// <param name="topic">The topic that the message was read from.</param>
    /// <param name="last">The last message that was applied to the state.</param>
    /// <param name="state">The state, of at most 64 MiB.</param>
    /// <param name="cancellationToken">Ends the wait. The checkpoint may still be saved.</param>
    /// <inheritdoc cref="ITopic.CheckpointAsync" path="/exception"/>
    public static Task CheckpointAsync(
        this ITopic topic,
        TopicMessage last,
        ReadOnlyMemory<byte> state,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(topic);
        ArgumentNullException.ThrowIfNull(last);
        return topic.CheckpointAsync(new TopicCheckpoint(last.Offset, state, last.Topic), cancellationToken);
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
    private static readonly TimeSpan ConfirmInterval = TimeSpan.FromSeconds(1);

    /// <summary>Publishes one text (<c>text/plain</c>, UTF-8) and gives its offset.</summary>
    /// <inheritdoc cref="ITopic.PublishAsync(ReadOnlyMemory{byte}, string, string?, CancellationToken)" path="/exception"/>
    public static ValueTask<long> PublishAsync(
        this ITopic topic,
        string text,
        string? key = null,
        CancellationToken cancellationToken = default
    ) =>
        (topic ?? throw new ArgumentNullException(nameof(topic))).PublishAsync(
            Encoding.UTF8.GetBytes(text),
            "text/plain",
            key,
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
    /// <param name="as">The name, as a topic's.</param>
    /// <param name="cancellationToken">Ends the reading.</param>
    /// <inheritdoc cref="ITopic.ReadAsync" path="/exception"/>
    public static async IAsyncEnumerable<TopicMessage> ReadAsync(
        this ITopic topic,
        string @as,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(topic);
        Limits.CheckName(@as, "reader");
        var found = await topic.GetAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
        var kept = new TopicPlace(found?.Readers.GetValueOrDefault(@as) ?? 0, found?.Id ?? 0);
        var done = kept;
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var messages = topic.ReadAsync(kept, end.Token).GetAsyncEnumerator(end.Token);
        var next = Task.FromResult(true);
        try
        {
            var keptAt = Environment.TickCount64;
            while (true)
            {
                next = messages.MoveNextAsync().AsTask();
                if (done != kept && await IsLateAsync(next, keptAt).ConfigureAwait(false))
                {
                    keptAt = Environment.TickCount64;
                    kept = await TryKeepAsync(topic, @as, done).ConfigureAwait(false) ? done : kept;
                }

                if (!await next.ConfigureAwait(false))
                {
                    yield break;
                }

                yield return messages.Current;
                done = messages.Current.Next;
            }
        }
        finally
        {
            if (done != kept)
            {
                await TryKeepAsync(topic, @as, done).ConfigureAwait(false);
            }

            await end.CancelAsync().ConfigureAwait(false);
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // Nothing may be under way when the reading is closed.
            await messages.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Keeps the place of a reader. That it cannot be kept now ends no reading: the next one will be.
    /// </summary>
    private static async Task<bool> TryKeepAsync(ITopic topic, string reader, TopicPlace place)
    {
        try
        {
            await topic.MoveReaderAsync(reader, place, cancellationToken: CancellationToken.None).ConfigureAwait(false);
            return true;
        }
        catch (Exception failure) when (failure is OrdoException or ObjectDisposedException)
        {
            return false;
        }
    }

    /// <summary>Waits for the next message, but not longer than the place may stay unkept.</summary>
    private static async Task<bool> IsLateAsync(Task next, long keptAt)
    {
        var left = ConfirmInterval - TimeSpan.FromMilliseconds(Environment.TickCount64 - keptAt);
        if (left > TimeSpan.Zero && !next.IsCompleted)
        {
            await Task.WhenAny(next, Task.Delay(left)).ConfigureAwait(false);
        }

        return !next.IsCompleted || left <= TimeSpan.Zero;
    }
}
