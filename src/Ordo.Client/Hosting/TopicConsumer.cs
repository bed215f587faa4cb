using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Ordo.Client.Hosting;

/// <summary>Passes the messages of a consumer to a handler for one leadership term.</summary>
/// <remarks>
/// The cluster stores the position and the attempts, and this class fetches again after every failure. This one rule
/// retries a failed message, continues the count of an earlier process, and follows a move or a replay.
/// </remarks>
internal sealed partial class TopicConsumer
{
    private const int MaxBatchSize = 100;
    private const string NextMessage = "the next message";
    private const string CrashError = "The process crashed or lost its lock while it was handling the message.";

    private static readonly TimeSpan FetchWait = TimeSpan.FromSeconds(30);

    private readonly TopicConsumerRegistration _registration;
    private readonly IServiceProvider _services;
    private readonly IHeldLock _held;
    private readonly CancellationToken _termEnding;
    private readonly ITopic _topic;
    private readonly ITopicConsumer _consumer;
    private readonly TopicConsumerHealthCheck _health;
    private readonly ILogger _logger;

    /// <summary>Where the consumer starts if it has to be created.</summary>
    private TopicStart _start;

    /// <summary>The ID of the topic in which this term has found the consumer, or null.</summary>
    private long? _topicId;

    /// <summary>
    /// Whether this term has finished a message or has found none waiting. Until then, the next message may be the
    /// reason why the previous process ended.
    /// </summary>
    private bool _hasProgressed;

    /// <summary>
    /// Starts at 1 in each term and after each failure, and doubles with each batch. If a message crashes the process,
    /// each restart therefore halves the distance to it. Once it comes first, its attempts are counted.
    /// </summary>
    private int _batchSize = 1;

    /// <summary>The number of failures of any kind since the consumer was last healthy.</summary>
    private int _failureCount;

    public TopicConsumer(
        TopicConsumerRegistration registration,
        IServiceProvider services,
        IHeldLock held,
        CancellationToken termEnding
    )
    {
        _registration = registration;
        _services = services;
        _held = held;
        _termEnding = termEnding;
        _start = registration.Options.Start;
        _topic = ServiceRegistrations
            .GetClient(services, registration.ServiceKey)
            .GetTopic(registration.Topic)
            .WithFence(held.Fence);
        _consumer = _topic.GetConsumer(registration.Name);
        _health = services.GetRequiredService<TopicConsumerHealthCheck>();
        _logger = services.GetRequiredService<ILogger<TopicConsumer>>();
    }

    private TopicConsumerOptions Options => _registration.Options;

    /// <remarks>After a pause of this process, the lock can be lost before the token is canceled.</remarks>
    private bool IsTermEnding => _termEnding.IsCancellationRequested || !_held.IsHeld;

    public async Task RunAsync()
    {
        try
        {
            while (!IsTermEnding)
            {
                try
                {
                    await ConsumePageAsync().ConfigureAwait(false);
                }
                catch (OrdoRejectedException rejection) when (rejection.ErrorCode == OrdoErrorCode.ConsumerMoved)
                {
                    LogMoved(_consumer.Name, _topic.Name);
                }
                catch (OrdoException failure) when (!IsTermEnding && !HasLostLock(failure))
                {
                    await BackOffAsync(failure, NextMessage, failure.Message).ConfigureAwait(false);
                }
            }
        }
        finally
        {
            _health.ClearFailure(_registration);
        }
    }

    /// <remarks>Only this class's own writes get here. A stale fence in a handler can belong to another lock.</remarks>
    private static bool HasLostLock(OrdoException failure) =>
        failure is OrdoRejectedException { ErrorCode: OrdoErrorCode.StaleFencingToken };

    private static bool CanWriteLater(OrdoException failure) =>
        failure
            is OrdoUnavailableException
                or OrdoOutcomeUnknownException
                or OrdoRejectedException { ErrorCode: OrdoErrorCode.Forbidden };

    private async Task ConsumePageAsync()
    {
        if (await FetchOrCreateAsync().ConfigureAwait(false) is not { } page)
        {
            return;
        }

        _hasProgressed |= page.AckId is null;
        var attempts = new Attempts(page.Consumer.Attempts, page.Consumer.ErrorMessage);
        if (attempts.Count == 0)
        {
            MarkHealthy();
        }

        if (page.Messages is [var first, ..] && !await TryBeginAttemptAsync(first, attempts).ConfigureAwait(false))
        {
            return;
        }

        if (await RunBatchAsync(page).ConfigureAwait(false) is var (message, failure))
        {
            var earlier = ReferenceEquals(message, page.Messages[0]) ? attempts : default;
            await HandleFailureAsync(message, earlier, failure).ConfigureAwait(false);
        }
        else if (page.Messages.Count > 0)
        {
            _batchSize = Math.Min(2 * _batchSize, MaxBatchSize);
            MarkProgress();
        }
    }

    /// <summary>Returns the next page, or null after creating a consumer that was missing.</summary>
    private async Task<ConsumerMessagePage?> FetchOrCreateAsync()
    {
        try
        {
            // Do not wait at the start or after a failure, so that the progress and the health are updated at once.
            var wait = _hasProgressed && _failureCount == 0 ? FetchWait : TimeSpan.Zero;
            var page = await _consumer.FetchAsync(_batchSize, wait, after: null, _termEnding).ConfigureAwait(false);

            // If the topic is recreated from now on, a start at its end would skip its first messages.
            _start = TopicStart.Oldest;
            _topicId ??= await GetTopicIdAsync().ConfigureAwait(false);
            return page;
        }
        catch (OrdoRejectedException rejection) when (ConsumerCreation.IsMissing(rejection))
        {
            // Creating a deleted consumer again would undo the deletion, and repeat or skip messages.
            if (_topicId is not null && _topicId == await GetTopicIdAsync().ConfigureAwait(false))
            {
                throw new OrdoRejectedException(
                    OrdoErrorCode.ConsumerNotFound,
                    $"The consumer '{_consumer.Name}' of '{_topic.Name}' was deleted while it was running. To "
                        + "continue, create it again with 'ordo consumer create', or restart the application."
                );
            }

            _topicId = null;
            if (rejection.ErrorCode == OrdoErrorCode.TopicNotFound)
            {
                MarkHealthy(); // No message is waiting, so nothing is blocked.
                _start = ConsumerCreation.StartOfAwaitedTopic;
            }

            await ConsumerCreation
                .CreateWhenTopicExistsAsync(_topic, _consumer.Name, _start, _termEnding)
                .ConfigureAwait(false);
            _hasProgressed = true;
            return null;
        }
    }

    private async Task<long?> GetTopicIdAsync() =>
        (await _topic.GetAsync(cancellationToken: _termEnding).ConfigureAwait(false))?.Id;

    /// <summary>Returns false if the handler must not get the first message of a page.</summary>
    private async Task<bool> TryBeginAttemptAsync(TopicMessage message, Attempts earlier)
    {
        if (IsTermEnding)
        {
            return false;
        }

        // After an ordinary failure, the handler always gets another attempt, because it may have been fixed since.
        if (earlier.Error is null && AreExhausted(earlier))
        {
            await DeadLetterAsync(message, earlier with { Error = CrashError }, failure: null).ConfigureAwait(false);
            return false;
        }

        // A process that dies cannot record its attempt afterward. Recording it in advance costs a write, so do that
        // only while the message is suspected.
        if (!_hasProgressed)
        {
            await RecordAsync(message, earlier.Next(error: null)).ConfigureAwait(false);
        }

        return true;
    }

    /// <summary>Handles and acknowledges messages until one fails. Returns that message, or null.</summary>
    private async Task<(TopicMessage Message, Exception Failure)?> RunBatchAsync(ConsumerMessagePage page)
    {
        (TopicMessage, Exception)? failed = null;
        var position = page.Messages is [var first, ..] ? $"offset {first.Offset}" : NextMessage;
        var batch = new MessageBatch(page, ClientClock.Of(_topic), ackId =>
            WriteAsync(position, token => _consumer.AcknowledgeAsync(ackId, token))
        );
        await batch.RunAsync(TryFinishAsync).ConfigureAwait(false);
        return failed;

        async Task<bool> TryFinishAsync(TopicMessage message)
        {
            if (await TryHandleAsync(message).ConfigureAwait(false) is { } failure)
            {
                failed = (message, failure);
            }

            return failed is null;
        }
    }

    /// <summary>Runs the handler in a new scope. Returns its exception, or null if it has succeeded.</summary>
    private async Task<Exception?> TryHandleAsync(TopicMessage message)
    {
        if (IsTermEnding)
        {
            return new OperationCanceledException(_termEnding);
        }

        using var activity = OrdoClientTelemetry.StartProcessing(message, _topic.Name, _consumer.Name);
        try
        {
            await ScopedHeldLock.RunInScopeAsync(_services, _held, HandleAsync).ConfigureAwait(false);
            return null;
        }
#pragma warning disable CA1031 // The handler is application code. Every exception counts as a failed attempt.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            activity?.SetStatus(ActivityStatusCode.Error, failure.Message);
            return failure;
        }

        Task HandleAsync(IServiceProvider scope) =>
            ((ITopicMessageHandler)scope.GetRequiredService(_registration.HandlerType)).HandleAsync(
                message,
                _termEnding
            );
    }

    /// <summary>Records a failed attempt, and then dead-letters the message or waits until its retry.</summary>
    private async Task HandleFailureAsync(TopicMessage message, Attempts earlier, Exception failure)
    {
        if (IsTermEnding)
        {
            if (!_hasProgressed && _held.IsHeld)
            {
                // An attempt that a shutdown has canceled does not count.
                await RecordAsync(message, earlier).ConfigureAwait(false);
            }

            return;
        }

        _batchSize = 1;
        var type = failure.GetType().Name;
        var attempts = earlier.Next($"{type}: {failure.Message}");
        await RecordAsync(message, attempts).ConfigureAwait(false);
        if (AreExhausted(attempts))
        {
            await DeadLetterAsync(message, attempts, failure).ConfigureAwait(false);
            return;
        }

        // Anyone may be able to read the health check, so it omits the text of the application's exception.
        await BackOffAsync(failure, $"offset {message.Offset}", $"The handler threw {type}.").ConfigureAwait(false);
    }

    private bool AreExhausted(Attempts attempts) =>
        Options.DeadLetterTopic is not null && attempts.Count >= Options.DeadLetterAfterAttempts;

    private async Task DeadLetterAsync(TopicMessage message, Attempts attempts, Exception? failure)
    {
        var (topic, error) = (Options.DeadLetterTopic!, attempts.Error!);
        await _consumer.DeadLetterAsync(message.AckId!, topic, attempts.Count, error, _held.Lost).ConfigureAwait(false);
        LogDeadLettered(failure, message.Offset, _topic.Name, _consumer.Name, topic, error);
        MarkProgress();
    }

    private Task RecordAsync(TopicMessage message, Attempts attempts) =>
        WriteAsync($"offset {message.Offset}", token =>
            _consumer.RecordAttemptsAsync(message.AckId!, attempts.Count, attempts.Error, token)
        );

    /// <summary>
    /// Retries a write during an outage or while the permission is missing, so that the message is not handled again.
    /// </summary>
    private async Task WriteAsync(string position, Func<CancellationToken, Task> write)
    {
        while (true)
        {
            try
            {
                // A shutdown must not cancel this call, or the next process would repeat a finished message.
                await write(_held.Lost).ConfigureAwait(false);
                return;
            }
            catch (OrdoException failure) when (CanWriteLater(failure) && !IsTermEnding)
            {
                // A shutdown ends the delay early, and the loop makes one last attempt.
                await BackOffAsync(failure, position, failure.Message)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private void MarkProgress()
    {
        _hasProgressed = true;
        MarkHealthy();
    }

    private void MarkHealthy()
    {
        _failureCount = 0;
        _health.ClearFailure(_registration);
    }

    /// <summary>Reports a failure, and waits before the retry.</summary>
    /// <param name="reason">What the health check says about the failure.</param>
    private Task BackOffAsync(Exception failure, string position, string reason)
    {
        var delay = RetryPolicy.ComputeBackoff(
            Options.RetryDelay,
            Options.MaxRetryDelay,
            _failureCount++,
            Random.Shared
        );
        _health.ReportFailure(_registration, position, reason);
        LogRetrying(failure, position, _topic.Name, _consumer.Name, delay.TotalSeconds);
        return Task.Delay(delay, ClientClock.Of(_topic), _termEnding);
    }

    [LoggerMessage(
        EventId = 26,
        Level = LogLevel.Error,
        Message = "Failed to consume {Position} of {Topic} as {Consumer}. Retrying in {Seconds:0.0} s."
    )]
    private partial void LogRetrying(Exception failure, string position, string topic, string consumer, double seconds);

    [LoggerMessage(
        EventId = 27,
        Level = LogLevel.Error,
        Message = "Gave up on offset {Offset} of {Topic} as {Consumer}, and copied it to {DeadLetterTopic}. {Error}"
    )]
    private partial void LogDeadLettered(
        Exception? failure,
        long offset,
        string topic,
        string consumer,
        string deadLetterTopic,
        string error
    );

    [LoggerMessage(
        EventId = 28,
        Level = LogLevel.Information,
        Message = "The consumer {Consumer} of {Topic} was moved. Continuing at its new position."
    )]
    private partial void LogMoved(string consumer, string topic);

    /// <param name="Error">Why the last attempt failed, or null if it has not ended.</param>
    private readonly record struct Attempts(int Count, string? Error)
    {
        public Attempts Next(string? error) => new(int.CreateSaturating(Count + 1L), error);
    }
}
