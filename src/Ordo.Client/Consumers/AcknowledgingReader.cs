using System.Runtime.ExceptionServices;

namespace Ordo.Client;

/// <summary>Implements <see cref="ITopicConsumer.ConsumeAsync"/> by fetching and acknowledging pages.</summary>
internal sealed class AcknowledgingReader(
    OrdoClient client,
    TopicHandle topic,
    ConsumerHandle consumer,
    Func<TopicMessage, CancellationToken, Task> handler
)
{
    private const int PageSize = 1000;

    private static readonly TimeSpan FetchWait = TimeSpan.FromSeconds(30);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        // The read counts as one wait even between its fetches, so that a newer subscription cannot take its place.
        using var counted = client.MessageWaits.Enter();
        var ownLock = topic.Fence is null ? CreateLock(cancellationToken) : null;
        if (await consumer.GetAsync(cancellationToken).ConfigureAwait(false) is null)
        {
            await ConsumerCreation
                .CreateWhenTopicExistsAsync(topic, consumer.Name, TopicStart.Oldest, cancellationToken)
                .ConfigureAwait(false);
        }

        try
        {
            while (true)
            {
                await (ownLock?.EnsureHeldAsync() ?? Task.CompletedTask).ConfigureAwait(false);
                var page = await RetryAsync(FetchAsync, cancellationToken).ConfigureAwait(false);
                await HandlePageAsync(page, ownLock, cancellationToken).ConfigureAwait(false);
                cancellationToken.ThrowIfCancellationRequested();
            }
        }
        finally
        {
            if (ownLock is not null)
            {
                await ownLock.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    private ConsumerLock CreateLock(CancellationToken cancellationToken)
    {
        var name = ConsumerLock.GetName(topic.Name, consumer.Name);
        if (client.Leases.CopyLeases().Exists(lease => lease.LockName == name && lease.IsValid))
        {
            throw new InvalidOperationException(
                $"This client already holds the lock '{name}', so the read would wait for itself. If you have acquired "
                    + "the lock, get the consumer from topic.WithFence(held.Fence). Otherwise, end the other read."
            );
        }

        var options = new LockOptions { Value = $"{Environment.MachineName}:{Environment.ProcessId}" };
        return new ConsumerLock(() => RetryAsync(client.GetLock(name, options).AcquireAsync, cancellationToken));
    }

    private async Task HandlePageAsync(
        ConsumerMessagePage page,
        ConsumerLock? ownLock,
        CancellationToken cancellationToken
    )
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        ExceptionDispatchInfo? handlerFailure = null;
        var batch = new MessageBatch(page, client.Settings.Clock, ackId => AcknowledgeAsync(ackId, ending.Token));
        try
        {
            await batch.RunAsync(TryHandleAsync).ConfigureAwait(false);
        }
        catch (Exception) when (handlerFailure is not null)
        {
            // A failed acknowledgment must not hide the handler's exception.
        }

        handlerFailure?.Throw();

        async Task<bool> TryHandleAsync(TopicMessage message)
        {
            if (ownLock is { IsHeld: false })
            {
                return false;
            }

            try
            {
                cancellationToken.ThrowIfCancellationRequested();
                await handler(message, cancellationToken).ConfigureAwait(false);
                return true;
            }
#pragma warning disable CA1031 // The exception is thrown again once the earlier messages are acknowledged.
            catch (Exception failure)
#pragma warning restore CA1031
            {
                handlerFailure = ExceptionDispatchInfo.Capture(failure);
                await ending.CancelAsync().ConfigureAwait(false);
                return false;
            }
        }
    }

    /// <summary>Waits through outages until the read is ending, and then makes one last attempt.</summary>
    private async Task AcknowledgeAsync(string ackId, CancellationToken ending)
    {
        try
        {
            ending.ThrowIfCancellationRequested();
            await RetryAsync(token => TryAcknowledgeAsync(ackId, token), ending).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (ending.IsCancellationRequested)
        {
            // A failure here must not hide the reason why the read ends.
            Task last = TryAcknowledgeAsync(ackId, CancellationToken.None);
            await last.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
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
