namespace Ordo.Client;

/// <summary>A named position in a topic. The cluster stores it, so that any process can continue from there.</summary>
/// <remarks>
/// <para>
/// Delivery is at least once. <see cref="ConsumeAsync"/> keeps one process active. Most applications use
/// <c>AddOrdoConsumer</c>, which also retries failed messages and handles dead letters.
/// </para>
/// <para>
/// The user needs the read permission on the topic. All methods except <see cref="GetAsync"/> also need the write
/// permission on <c>TOPIC/CONSUMER</c>.
/// </para>
/// </remarks>
public interface ITopicConsumer
{
    /// <summary>Gets the name of the consumer.</summary>
    string Name { get; }

    /// <summary>Creates the consumer. If it already exists, it keeps its position.</summary>
    /// <param name="start">Where a new consumer starts. The default is the oldest retained message.</param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>The consumer.</returns>
    /// <exception cref="OrdoRejectedException">
    /// The topic does not exist, the offset is beyond its end, or a quota is exhausted.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect. A retry is safe.</exception>
    Task<ConsumerInfo> CreateAsync(TopicStart start = default, CancellationToken cancellationToken = default);

    /// <summary>Reads the position and lag of the consumer.</summary>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The consumer, or null if it or its topic does not exist.</returns>
    /// <exception cref="OrdoUnavailableException">No member completed the read before the timeout.</exception>
    Task<ConsumerInfo?> GetAsync(CancellationToken cancellationToken = default);

    /// <summary>Moves the consumer, so that it skips or repeats messages. It can be running.</summary>
    /// <param name="start">Where the consumer continues.</param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>The moved consumer.</returns>
    /// <exception cref="OrdoRejectedException">
    /// The consumer does not exist, or the offset was trimmed or is beyond the end of the topic.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect.</exception>
    Task<ConsumerInfo> UpdateAsync(TopicStart start, CancellationToken cancellationToken = default);

    /// <summary>Deletes the consumer.</summary>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>False if the consumer did not exist.</returns>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect.</exception>
    Task<bool> DeleteAsync(CancellationToken cancellationToken = default);

    /// <summary>Passes each message to a handler, and acknowledges it once the handler has returned.</summary>
    /// <remarks>
    /// <para>
    /// A missing consumer is created, after waiting for its topic if necessary. The handler gets one message at a time,
    /// in order. Finished messages are acknowledged together within about a second, and when the read ends, so the last
    /// ones can be delivered again after a crash. Once it has begun, the read waits through outages and follows moves.
    /// </para>
    /// <para>
    /// The read waits for the lock <c>TOPIC:consumer:NAME</c>, so only one process handles messages. After a crash, the
    /// next one continues within about 10 seconds. If the lock is lost, the read waits for it again after the current
    /// message. To use a lock of your own instead, get the consumer from <see cref="ITopic.WithFence"/>.
    /// </para>
    /// </remarks>
    /// <param name="handler">
    /// Processes a message. If it throws, the read ends with that exception, and the next read repeats the message.
    /// </param>
    /// <param name="cancellationToken">
    /// Ends the read, and is passed to the handler. Under your own lock, pass <see cref="IHeldLock.Lost"/>.
    /// </param>
    /// <returns>A task that ends only with an exception, such as a cancellation.</returns>
    /// <exception cref="ArgumentException">
    /// There is no fence, and the names of the topic and the consumer together exceed 190 characters.
    /// </exception>
    /// <exception cref="InvalidOperationException">There is no fence, but this client holds the lock.</exception>
    /// <exception cref="OrdoRejectedException">
    /// The consumer or topic was deleted, the fence is stale, or the client already has 400 subscriptions and calls
    /// that wait for messages.
    /// </exception>
    /// <exception cref="OrdoOffsetOutOfRangeException">Messages that it has not acknowledged were trimmed.</exception>
    /// <exception cref="OrdoUnavailableException">
    /// The read could not begin before the timeout, or the embedded member has stopped.
    /// </exception>
    Task ConsumeAsync(
        Func<TopicMessage, CancellationToken, Task> handler,
        CancellationToken cancellationToken = default
    );

    /// <summary>Reads one page of the messages that the consumer has not acknowledged. This changes nothing.</summary>
    /// <param name="limit">The maximum number of messages, from 1 to 1,000. A page also ends at 256 KiB.</param>
    /// <param name="wait">How long to wait for a message, up to 5 minutes. It is added to the call's timeout.</param>
    /// <param name="after">The ack ID of the previous page, to look ahead without acknowledging, or null.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The page. Process its messages, and then acknowledge its ack ID if it has one.</returns>
    /// <exception cref="ArgumentException">An argument is outside its limits.</exception>
    /// <exception cref="OrdoRejectedException">
    /// The consumer does not exist, or the client already has 400 subscriptions and calls that wait for messages.
    /// </exception>
    /// <exception cref="OrdoOffsetOutOfRangeException">Messages that it has not acknowledged were trimmed.</exception>
    /// <exception cref="OrdoUnavailableException">No member completed the read before the timeout.</exception>
    Task<ConsumerMessagePage> FetchAsync(
        int limit = 1000,
        TimeSpan wait = default,
        string? after = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Acknowledges a message and all earlier ones.</summary>
    /// <param name="ackId">The ack ID of a message or a page.</param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>A task that completes when the cluster has stored the new position.</returns>
    /// <exception cref="OrdoRejectedException">
    /// For example with <see cref="OrdoErrorCode.ConsumerMoved"/>, after which you must fetch again.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect. A retry is safe.</exception>
    Task AcknowledgeAsync(string ackId, CancellationToken cancellationToken = default);

    /// <summary>Stores the attempts to handle the next message, for operators and for the next process.</summary>
    /// <param name="ackId">The ack ID of the message. Acknowledge all earlier messages first.</param>
    /// <param name="attempts">The number of attempts so far.</param>
    /// <param name="errorMessage">
    /// Why the last attempt failed, or null if it has not ended. It is truncated to 256 characters.
    /// </param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>A task that completes when the attempts are stored.</returns>
    /// <inheritdoc cref="AcknowledgeAsync" path="/exception"/>
    Task RecordAttemptsAsync(
        string ackId,
        int attempts,
        string? errorMessage,
        CancellationToken cancellationToken = default
    );

    /// <summary>Atomically copies a message to a dead-letter topic, and acknowledges it and all earlier ones.</summary>
    /// <remarks>
    /// The copy has the further headers <c>topic</c>, <c>topic-id</c>, <c>offset</c>, <c>published-at</c>,
    /// <c>consumer</c>, <c>attempts</c> and <c>error</c>, each with the prefix <c>ordo-dead-letter-</c>. Like any new
    /// message, it can be rejected with <see cref="OrdoErrorCode.DiskSpaceLow"/>. Nothing is acknowledged in that case.
    /// Only a reader who may fetch for this consumer gets the header <c>error</c>.
    /// </remarks>
    /// <param name="ackId">The ack ID of the message.</param>
    /// <param name="deadLetterTopic">
    /// Another topic, which the user may write to. It is created if necessary. From feature level 2, it is rejected
    /// while dead letters of this consumer await a replay in a different topic.
    /// </param>
    /// <param name="attempts">The number of failed attempts.</param>
    /// <param name="errorMessage">Why the last attempt failed. It is truncated to 256 characters.</param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>A task that completes when the message has been copied, or was already acknowledged.</returns>
    /// <inheritdoc cref="AcknowledgeAsync" path="/exception"/>
    Task DeadLetterAsync(
        string ackId,
        string deadLetterTopic,
        int attempts,
        string errorMessage,
        CancellationToken cancellationToken = default
    );

    /// <summary>Makes the consumer receive its dead letters again. Other consumers are not affected.</summary>
    /// <remarks>They arrive before its other messages, with their original offsets, times and headers.</remarks>
    /// <param name="fromOffset">
    /// Where to start in the dead-letter topic, or null for the first dead letter that has not been replayed. An offset
    /// replaces a replay that is in progress, and earlier dead letters wait for a later replay.
    /// </param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>The consumer. The task does not wait until it has handled the messages.</returns>
    /// <exception cref="OrdoRejectedException">
    /// There are no dead letters, the first one was trimmed, the previous replay has not ended, or the offset would
    /// leave dead letters on both sides of an earlier replay.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect.</exception>
    Task<ConsumerInfo> ReplayAsync(long? fromOffset = null, CancellationToken cancellationToken = default);
}
