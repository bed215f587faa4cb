namespace Ordo.Client;

/// <summary>Passes one page to a handler, and acknowledges the finished messages together.</summary>
/// <remarks>
/// After <see cref="MaxDuration"/>, the finished messages are acknowledged even while the handler is busy with a later
/// one. That message is then the last of the batch, so that the next fetch shows a move or a replay.
/// </remarks>
/// <param name="acknowledge">Can run during a call of the handler, but never during another acknowledgment.</param>
internal sealed class MessageBatch(ConsumerMessagePage page, TimeProvider clock, Func<string, Task> acknowledge)
{
    private static readonly TimeSpan MaxDuration = TimeSpan.FromSeconds(1);

    /// <summary>Covers the finished messages, until their acknowledgment begins.</summary>
    private string? _finishedAckId;

    /// <param name="tryHandle">
    /// Returns false instead of throwing if it has not finished the message. That ends the batch.
    /// </param>
    public async Task RunAsync(Func<TopicMessage, Task<bool>> tryHandle)
    {
        // During a replay, even a page without messages must be acknowledged.
        _finishedAckId = page.Messages.Count == 0 ? page.AckId : null;

        using var ended = new CancellationTokenSource();
        var due = Task.Delay(MaxDuration, clock, ended.Token);
        var acknowledgment = AcknowledgeAfterAsync(due);
        foreach (var message in page.Messages)
        {
            if (!await tryHandle(message).ConfigureAwait(false))
            {
                break;
            }

            Interlocked.Exchange(ref _finishedAckId, message.AckId);
            if (due.IsCompleted)
            {
                break;
            }
        }

        await ended.CancelAsync().ConfigureAwait(false);
        await acknowledgment.ConfigureAwait(false);
        await AcknowledgeFinishedAsync().ConfigureAwait(false);
    }

    private async Task AcknowledgeAfterAsync(Task due)
    {
        await due.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await AcknowledgeFinishedAsync().ConfigureAwait(false);
    }

    private Task AcknowledgeFinishedAsync() =>
        Interlocked.Exchange(ref _finishedAckId, null) is { } ackId ? acknowledge(ackId) : Task.CompletedTask;
}
