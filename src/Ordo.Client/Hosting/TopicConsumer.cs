using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Ordo.Client.Hosting;

/// <summary>Passes the messages of a topic to a handler for one leadership term.</summary>
/// <remarks>
/// After a failure, the consumer starts again at the offset that the cluster has stored. This one rule retries a failed
/// message, follows a recreated or restored topic, and lets an operator unblock the consumer by moving its offset.
/// </remarks>
internal sealed partial class TopicConsumer(
    TopicConsumerRegistration consumer,
    IServiceProvider services,
    IHeldLock held
)
{
    private readonly IOrdoClient _client = services.GetRequiredService<IOrdoClient>();
    private readonly TopicConsumerHealthCheck _health = services.GetRequiredService<TopicConsumerHealthCheck>();
    private readonly ILogger _logger = services.GetRequiredService<ILogger<TopicConsumer>>();

    /// <summary>The message that is being processed or awaited.</summary>
    private TopicCursor _cursor;

    /// <summary>How many times the handler has been called for the message at the cursor.</summary>
    private int _attemptCount;

    /// <summary>The number of failures of any kind since the cursor last moved.</summary>
    private int _failureCount;

    private TopicConsumerOptions Options => consumer.Options;

    public async Task RunAsync(CancellationToken termEnding)
    {
        try
        {
            while (held.IsHeld)
            {
                try
                {
                    await ConsumeFromStoredOffsetAsync(termEnding).ConfigureAwait(false);
                }
                catch (Exception failure) when (!EndsTerm(failure, termEnding))
                {
                    await ReportAndBackOffAsync(failure, termEnding).ConfigureAwait(false);
                }
            }
        }
        finally
        {
            _health.ClearFailure(consumer);
        }
    }

    private bool EndsTerm(Exception failure, CancellationToken termEnding) =>
        termEnding.IsCancellationRequested
        || !held.IsHeld
        || failure is OrdoRejectedException { ErrorCode: OrdoErrorCode.StaleFencingToken };

    private async Task ConsumeFromStoredOffsetAsync(CancellationToken termEnding)
    {
        var topic = _client.GetTopic(consumer.Topic).WithFence(held.Fence);
        var info = await topic.GetAsync(cancellationToken: termEnding).ConfigureAwait(false);
        MoveTo(
            info is null
                ? default
                : new TopicCursor(info.ConsumerOffsets.GetValueOrDefault(consumer.Name, info.FirstOffset), info.Id)
        );
        if (info is null || _cursor.Offset > info.LastOffset)
        {
            _health.ClearFailure(consumer); // No message is waiting, so nothing is blocked.
        }

        await foreach (var message in topic.ReadAsync(_cursor, termEnding).ConfigureAwait(false))
        {
            // After a pause of this process, the lock can be lost although the token has not been canceled yet.
            termEnding.ThrowIfCancellationRequested();
            if (!held.IsHeld)
            {
                return;
            }

            MoveTo(new TopicCursor(message.Offset, message.TopicId));
            await HandleOrDeadLetterAsync(message, termEnding).ConfigureAwait(false);
            await CommitAsync(topic, message.NextCursor, termEnding).ConfigureAwait(false);
            MoveTo(message.NextCursor);
        }
    }

    private void MoveTo(TopicCursor cursor)
    {
        if (cursor != _cursor)
        {
            _cursor = cursor;
            _attemptCount = 0;
            _failureCount = 0;
            _health.ClearFailure(consumer);
        }
    }

    private async Task HandleOrDeadLetterAsync(TopicMessage message, CancellationToken termEnding)
    {
        var isLastAttempt = ++_attemptCount >= Options.DeadLetterAfterAttempts;
        try
        {
            await ScopedHeldLock.RunInScopeAsync(services, held, HandleAsync).ConfigureAwait(false);
        }
        catch (Exception failure)
            when (isLastAttempt && Options.DeadLetterTopic is { } deadLetterTopic && !EndsTerm(failure, termEnding))
        {
            var deadLetters = _client.GetTopic(deadLetterTopic).WithFence(held.Fence);
            var key = CreateIdempotencyKey(message);
            var offset = await deadLetters
                .PublishAsync(message.Data, message.ContentType, key, cancellationToken: held.Lost)
                .ConfigureAwait(false);
            LogDeadLettered(failure, message.Offset, consumer.Topic, consumer.Name, offset, deadLetterTopic);
        }

        Task HandleAsync(IServiceProvider scope) =>
            ((ITopicMessageHandler)scope.GetRequiredService(consumer.HandlerType)).HandleAsync(message, termEnding);
    }

    /// <summary>Returns the same key in every process. It is a hash, because the length of a key is limited.</summary>
    private string CreateIdempotencyKey(TopicMessage message)
    {
        var origin = string.Create(CultureInfo.InvariantCulture, $"{message.TopicId}:{message.Offset}:{consumer.Name}");
        return Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(origin)));
    }

    /// <summary>
    /// Stores the offset. It retries during an outage or while the permission is missing, so that the message is not
    /// handled again.
    /// </summary>
    private async Task CommitAsync(ITopic topic, TopicCursor cursor, CancellationToken termEnding)
    {
        while (true)
        {
            try
            {
                // A shutdown must not cancel this call, or the next process would repeat a finished message.
                await topic
                    .SetConsumerOffsetAsync(consumer.Name, cursor, cancellationToken: held.Lost)
                    .ConfigureAwait(false);
                return;
            }
            catch (OrdoException failure) when (CanCommitLater(failure) && !EndsTerm(failure, termEnding))
            {
                // A shutdown ends the delay early, and the loop makes one last attempt.
                await ReportAndBackOffAsync(failure, termEnding).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private static bool CanCommitLater(OrdoException failure) =>
        failure
            is OrdoUnavailableException
                or OrdoOutcomeUnknownException
                or OrdoRejectedException { ErrorCode: OrdoErrorCode.Forbidden };

    private Task ReportAndBackOffAsync(Exception failure, CancellationToken termEnding)
    {
        var delay = RetryPolicy.ComputeBackoff(
            Options.RetryDelay,
            Options.MaxRetryDelay,
            _failureCount++,
            Random.Shared
        );
        _health.ReportFailure(consumer, _cursor.Offset, failure);
        LogRetrying(failure, _cursor.Offset, consumer.Topic, consumer.Name, delay.TotalSeconds);
        return Task.Delay(delay, ClientClock.Of(_client), termEnding);
    }

    [LoggerMessage(
        EventId = 26,
        Level = LogLevel.Error,
        Message = "Failed to consume offset {Offset} of {Topic} as {Consumer}. Retrying in {Seconds:0.0} s."
    )]
    private partial void LogRetrying(Exception failure, long offset, string topic, string consumer, double seconds);

    [LoggerMessage(
        EventId = 27,
        Level = LogLevel.Error,
        Message = "Gave up on offset {Offset} of {Topic} as {Consumer}. The message was copied to offset "
            + "{DeadLetterOffset} of {DeadLetterTopic}."
    )]
    private partial void LogDeadLettered(
        Exception failure,
        long offset,
        string topic,
        string consumer,
        long deadLetterOffset,
        string deadLetterTopic
    );
}
