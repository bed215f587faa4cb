namespace Ordo.Client;

/// <summary>
/// A stored series of messages that all readers see in the same order, with the gap-free offsets 1, 2, 3 and so on.
/// </summary>
/// <remarks>
/// Calls are retried like those of <see cref="ISequence"/>. By default, the first message creates a topic with
/// unlimited retention. <see cref="TopicExtensions"/> has more ways to publish.
/// </remarks>
/// <example>
/// <code>
/// ITopic orders = client.GetTopic("orders");
/// await orders.PublishAsync("Order 42 was placed.", idempotencyKey: "order-42");
/// await orders.GetConsumer("billing").ConsumeAsync(
///     (message, token) => File.AppendAllTextAsync("orders.txt", message.Text, token),
///     cancellationToken
/// );
/// </code>
/// </example>
public interface ITopic
{
    /// <summary>Gets the name of the topic.</summary>
    string Name { get; }

    /// <summary>Returns a handle for the same topic whose writes are applied only while a lock is held.</summary>
    /// <remarks>
    /// Once the lock is lost, every write fails with <see cref="OrdoErrorCode.StaleFencingToken"/>. A retry with the
    /// idempotency key of a successful write still gets its result. This includes the writes of the handle's consumers.
    /// Reads are not affected.
    /// </remarks>
    /// <param name="fence">The lock and token, from <see cref="IHeldLock.Fence"/>. It replaces an earlier one.</param>
    /// <returns>A new handle. This handle does not change.</returns>
    /// <exception cref="ArgumentException">The lock's name is invalid, or the token is not positive.</exception>
    ITopic WithFence(LockFence fence);

    /// <summary>Publishes one message.</summary>
    /// <param name="message">The message, with its content type and headers.</param>
    /// <param name="idempotencyKey">
    /// A key of 1 to 200 visible ASCII characters, or null. During the topic's key retention, 7 days by default, a
    /// retry with the same key returns the same offset in any process.
    /// </param>
    /// <param name="expectedOffset">
    /// The offset that the message must get, at least 1, or null for any offset. If the message would get a different
    /// offset, the call is rejected with <see cref="OrdoErrorCode.OffsetMismatch"/>. A retry with the same idempotency
    /// key gets the original result without this check.
    /// </param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>The offset of the message.</returns>
    /// <inheritdoc cref="PublishAsync(IReadOnlyList{NewMessage}, string?, long?, CancellationToken)"
    ///     path="/exception"/>
    ValueTask<long> PublishAsync(
        NewMessage message,
        string? idempotencyKey = null,
        long? expectedOffset = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Publishes several messages atomically, at consecutive offsets.</summary>
    /// <param name="messages">
    /// 1 to 1,000 messages with at most 1,010,000 bytes in total, including content types and headers.
    /// </param>
    /// <param name="idempotencyKey">
    /// A key of 1 to 200 visible ASCII characters, or null. During the topic's key retention, 7 days by default, a
    /// retry with the same key returns the same offsets in any process.
    /// </param>
    /// <param name="expectedOffset">
    /// The offset that the first message must get, at least 1, or null for any offset. If that message would get a
    /// different offset, the call is rejected with <see cref="OrdoErrorCode.OffsetMismatch"/>. A retry with the same
    /// idempotency key gets the original result without this check.
    /// </param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>The offsets of the messages.</returns>
    /// <exception cref="ArgumentException">An argument is outside its limits.</exception>
    /// <exception cref="OrdoRejectedException">
    /// Nothing was published, for example because the expected offset did not match or a quota is exhausted.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">
    /// The messages may have been published. Retry with the same idempotency key.
    /// </exception>
    /// <exception cref="OrdoCanceledException{TResult}">
    /// The call was canceled after its request was sent. The exception reports the eventual outcome.
    /// </exception>
    /// <exception cref="OperationCanceledException">The call was canceled, and nothing happened.</exception>
    ValueTask<OffsetRange> PublishAsync(
        IReadOnlyList<NewMessage> messages,
        string? idempotencyKey = null,
        long? expectedOffset = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Reads the stored messages, and then each new message as it is published.</summary>
    /// <remarks>
    /// If a member fails, the read continues on another member. If no member is available, the read waits. To process
    /// each message exactly once, store <see cref="TopicMessage.NextCursor"/> in the database transaction that
    /// processes the message. After a restart, resume from that cursor.
    /// </remarks>
    /// <param name="start">
    /// Where to start. The default is the oldest retained message. The read waits for a missing topic to be created,
    /// unless it starts at an offset above 1, has a topic ID, or this handle was created with <c>mustExist</c>.
    /// </param>
    /// <param name="readLevel">The consistency of the first read on each member.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The messages in order. The enumeration ends only with an exception, such as a cancellation.</returns>
    /// <exception cref="OrdoRejectedException">
    /// The topic was deleted, or it does not exist and this handle was created with <c>mustExist</c>. The call is also
    /// rejected if the client already has 400 subscriptions and calls that wait for messages.
    /// </exception>
    /// <exception cref="OrdoOffsetOutOfRangeException">
    /// The messages were trimmed, the topic was recreated or restored, or the offset is beyond the end of the topic.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">
    /// The read could not begin before the timeout, or the embedded member has stopped.
    /// </exception>
    IAsyncEnumerable<TopicMessage> WatchAsync(
        TopicStart start = default,
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    );

    /// <summary>Reads one page of at most 1,000 messages, and optionally waits for the first one.</summary>
    /// <param name="start">Where to start. The default is the oldest retained message.</param>
    /// <param name="limit">The maximum number of messages, from 1 to 1,000. A page also ends at 256 KiB.</param>
    /// <param name="wait">
    /// How long to wait if there is no message yet, up to 5 minutes. This time is added to the call's timeout.
    /// </param>
    /// <param name="readLevel">The consistency of the read.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The page. It is empty if no message arrived in time.</returns>
    /// <exception cref="ArgumentException">An argument is outside its limits.</exception>
    /// <exception cref="OrdoRejectedException">
    /// The topic does not exist, or the client already has 400 subscriptions and calls that wait for messages.
    /// </exception>
    /// <exception cref="OrdoOffsetOutOfRangeException">
    /// The topic cannot be read from the requested position.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">No member answered in time.</exception>
    Task<TopicMessagePage> ReadAsync(
        TopicStart start = default,
        int limit = 1000,
        TimeSpan wait = default,
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    );

    /// <summary>Changes some settings and keeps the others. Messages may be trimmed at once.</summary>
    /// <remarks>The update is atomic, so concurrent updates of different settings all take effect.</remarks>
    /// <param name="update">The settings to change.</param>
    /// <param name="cancellationToken">Ends the wait. The settings may still be changed.</param>
    /// <returns>The topic after the change.</returns>
    /// <exception cref="ArgumentException">The key retention is outside its limits.</exception>
    /// <exception cref="OrdoRejectedException">The topic does not exist, or a limit is invalid.</exception>
    /// <exception cref="OrdoUnavailableException">The settings were not changed.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The settings may have been changed. A retry is safe.</exception>
    Task<TopicInfo> UpdateAsync(TopicUpdate update, CancellationToken cancellationToken = default);

    /// <summary>
    /// Creates the topic. The call also succeeds if the topic already exists with the same settings.
    /// </summary>
    /// <param name="options">The settings, or null to keep all messages.</param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>The topic.</returns>
    /// <exception cref="ArgumentException">The key retention is outside its limits.</exception>
    /// <exception cref="OrdoRejectedException">
    /// The topic exists with other settings, or a quota is exhausted.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect. A retry is safe.</exception>
    Task<TopicInfo> CreateAsync(TopicOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Permanently deletes the messages before an offset, even if consumers have not read them.</summary>
    /// <remarks>The call needs the admin permission.</remarks>
    /// <param name="before">The first message to keep, from offset 1 up to the next message to be published.</param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>The trimmed topic.</returns>
    /// <exception cref="ArgumentException">The offset is below 1.</exception>
    /// <exception cref="OrdoRejectedException">The topic does not exist, or the offset is beyond its end.</exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect. A retry is safe.</exception>
    Task<TopicInfo> TrimAsync(TopicCursor before, CancellationToken cancellationToken = default);

    /// <summary>Reads the offsets and retention of the topic.</summary>
    /// <param name="readLevel">The consistency of the read.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The topic, or null if it does not exist.</returns>
    /// <exception cref="OrdoUnavailableException">No member completed the read before the timeout.</exception>
    Task<TopicInfo?> GetAsync(
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    );

    /// <summary>Expires all idempotency keys of the topic now, to free disk space.</summary>
    /// <remarks>A retry with one of these keys then publishes its messages again.</remarks>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>A task that completes when the keys have expired.</returns>
    /// <exception cref="OrdoRejectedException">The topic does not exist.</exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect.</exception>
    Task ExpireKeysAsync(CancellationToken cancellationToken = default);

    /// <summary>Deletes the topic with its messages and consumers.</summary>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>False if the topic did not exist.</returns>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect.</exception>
    Task<bool> DeleteAsync(CancellationToken cancellationToken = default);

    /// <summary>Returns a handle for a consumer of this topic, without contacting the cluster.</summary>
    /// <param name="name">The name of the consumer, with the same rules as the name of a topic.</param>
    /// <returns>The handle.</returns>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    ITopicConsumer GetConsumer(string name);

    /// <summary>Lists the consumers of this topic, in the ordinal order of their names.</summary>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The consumers. A long list is read in several pages, so it is not a snapshot.</returns>
    /// <exception cref="OrdoRejectedException">The topic does not exist.</exception>
    /// <exception cref="OrdoUnavailableException">No member completed the read before the timeout.</exception>
    IAsyncEnumerable<ConsumerInfo> ListConsumersAsync(CancellationToken cancellationToken = default);
}
