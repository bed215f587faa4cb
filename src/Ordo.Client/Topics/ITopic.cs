using System.Collections.ObjectModel;
using System.Diagnostics;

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
/// await foreach (TopicMessage message in orders.GetConsumer("billing").ReadAsync(cancellationToken))
/// {
///     Console.WriteLine($"{message.Offset}: {message.Text}");
/// }
/// </code>
/// </example>
public interface ITopic
{
    /// <summary>Gets the name of the topic.</summary>
    string Name { get; }

    /// <summary>Returns a handle for the same topic whose writes are applied only while a lock is held.</summary>
    /// <remarks>
    /// Once the lock is lost, every write fails with <see cref="OrdoErrorCode.StaleFencingToken"/>. A retry with the
    /// idempotency key of a successful write still gets its result. This includes checkpoints and the writes of the
    /// handle's consumers. Reads are not affected.
    /// </remarks>
    /// <param name="fence">The lock and token, from <see cref="IHeldLock.Fence"/>. It replaces an earlier one.</param>
    /// <returns>A new handle. This handle does not change.</returns>
    /// <exception cref="ArgumentException">The lock's name is invalid, or the token is not positive.</exception>
    ITopic WithFence(LockFence fence);

    /// <summary>Publishes one message.</summary>
    /// <param name="message">The message, with its content type and headers.</param>
    /// <param name="idempotencyKey">
    /// A key of 1 to 200 visible ASCII characters, or null. For 7 days, a retry with the same key returns the same
    /// offset in any process.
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
    /// A key of 1 to 200 visible ASCII characters, or null. For 7 days, a retry with the same key returns the same
    /// offsets in any process.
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
    /// <exception cref="OrdoCanceledException">
    /// The call was canceled after its request was sent. The exception reports the eventual outcome.
    /// </exception>
    /// <exception cref="OperationCanceledException">The call was canceled, and nothing happened.</exception>
    ValueTask<IdRange> PublishAsync(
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
    /// <param name="from">
    /// Where to start. The default is the oldest retained message. The read waits for a missing topic to be created,
    /// unless it starts at an offset above 1, has a topic ID, or this handle was created with <c>mustExist</c>.
    /// </param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The messages in order. The enumeration ends only with an exception, such as a cancellation.</returns>
    /// <exception cref="OrdoRejectedException">
    /// The topic was removed, or it does not exist and this handle was created with <c>mustExist</c>.
    /// </exception>
    /// <exception cref="OrdoOffsetOutOfRangeException">
    /// The messages were trimmed, the topic was recreated or restored, or the offset is beyond the end of the topic.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">
    /// The read could not begin before the timeout, or the embedded member has stopped.
    /// </exception>
    IAsyncEnumerable<TopicMessage> ReadAsync(TopicStart from = default, CancellationToken cancellationToken = default);

    /// <summary>Reads one page of at most 1,000 messages, and optionally waits for the first one.</summary>
    /// <param name="from">Where to start. The default is the oldest retained message.</param>
    /// <param name="maxCount">The maximum number of messages, at least 1. A page also ends at 256 KiB.</param>
    /// <param name="wait">
    /// How long to wait if there is no message yet, up to 5 minutes. This time is added to the call's timeout.
    /// </param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The page. It is empty if no message arrived in time.</returns>
    /// <exception cref="ArgumentException">An argument is outside its limits.</exception>
    /// <exception cref="OrdoRejectedException">The topic does not exist.</exception>
    /// <exception cref="OrdoOffsetOutOfRangeException">
    /// The topic cannot be read from the requested position.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">No member answered in time.</exception>
    Task<TopicMessagePage> ReadPageAsync(
        TopicStart from = default,
        int maxCount = 1000,
        TimeSpan wait = default,
        CancellationToken cancellationToken = default
    );

    /// <summary>Changes some retention limits and keeps the others. Messages may be trimmed at once.</summary>
    /// <remarks>The update is atomic, so concurrent updates of different limits all take effect.</remarks>
    /// <param name="update">The limits to change.</param>
    /// <param name="cancellationToken">Ends the wait. The limits may still be changed.</param>
    /// <returns>The topic after the change.</returns>
    /// <exception cref="OrdoRejectedException">The topic does not exist, or a limit is invalid.</exception>
    /// <exception cref="OrdoUnavailableException">The limits were not changed.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The limits may have been changed. A retry is safe.</exception>
    Task<TopicInfo> UpdateRetentionAsync(TopicRetentionUpdate update, CancellationToken cancellationToken = default);

    /// <summary>
    /// Creates the topic. The call also succeeds if the topic already exists with the same retention.
    /// </summary>
    /// <param name="retention">When old messages are trimmed, or null to keep all of them.</param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>The topic.</returns>
    /// <exception cref="OrdoRejectedException">
    /// The topic exists with another retention, or a quota is exhausted.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect. A retry is safe.</exception>
    Task<TopicInfo> CreateAsync(TopicRetention? retention = null, CancellationToken cancellationToken = default);

    /// <summary>Replaces the retention of the topic, which can trim messages immediately.</summary>
    /// <param name="retention">The new retention.</param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>The changed topic.</returns>
    /// <exception cref="OrdoRejectedException">The topic does not exist.</exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect. A retry is safe.</exception>
    Task<TopicInfo> SetRetentionAsync(TopicRetention retention, CancellationToken cancellationToken = default);

    /// <summary>Permanently removes the messages before an offset, even if consumers have not read them.</summary>
    /// <remarks>
    /// Messages after the oldest stored checkpoint are kept, because replicas need them. If
    /// <see cref="TopicRetention.RequireCheckpoint"/> is set and no checkpoint exists yet, all messages are kept. The
    /// call needs the admin permission.
    /// </remarks>
    /// <param name="before">The first message to keep, from offset 1 up to the next message to be published.</param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>The trimmed topic. Its <see cref="TopicInfo.FirstOffset"/> shows what remains.</returns>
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

    /// <summary>Removes the topic with its messages, consumers and checkpoints.</summary>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>False if the topic did not exist.</returns>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect.</exception>
    Task<bool> RemoveAsync(CancellationToken cancellationToken = default);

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

    /// <summary>Makes replicas skip a message that they cannot apply.</summary>
    /// <remarks>If any replica has already applied the message, the replicas diverge.</remarks>
    /// <param name="offset">The offset of the message.</param>
    /// <param name="topicId">
    /// The expected <see cref="TopicInfo.Id"/>, which changes when the topic is recreated. Use 0 to skip this check.
    /// </param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>A task that completes when the message is marked as skipped.</returns>
    /// <exception cref="ArgumentException">The offset is below 1.</exception>
    /// <exception cref="OrdoRejectedException">The message does not exist.</exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect. A retry is safe.</exception>
    Task SkipAsync(long offset, ulong topicId, CancellationToken cancellationToken = default);

    /// <summary>
    /// Saves a checkpoint, which is an application's state after it has applied all messages up to an offset. A new
    /// reader can load the checkpoint instead of reading those messages.
    /// </summary>
    /// <remarks>The topic keeps its last two checkpoints and the messages between them.</remarks>
    /// <param name="checkpoint">
    /// The state, of at most 64 MiB, and the offset of the last message that was applied to it. The offset must not be
    /// below that of the newest checkpoint. Set the topic ID to make the call fail if the topic has since been
    /// recreated or restored.
    /// </param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>A task that completes when the checkpoint is saved.</returns>
    /// <exception cref="ArgumentException">The offset is below 1, or the state is too large.</exception>
    /// <exception cref="OrdoRejectedException">
    /// A newer checkpoint exists, the message does not exist, or a quota is exhausted.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect. A retry is safe.</exception>
    Task SaveCheckpointAsync(TopicCheckpoint checkpoint, CancellationToken cancellationToken = default);

    /// <summary>Downloads the newest checkpoint.</summary>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The checkpoint, or null if there is none.</returns>
    /// <exception cref="OrdoUnavailableException">No member completed the read before the timeout.</exception>
    Task<TopicCheckpoint?> GetCheckpointAsync(CancellationToken cancellationToken = default);
}

/// <summary>A message to publish.</summary>
/// <param name="Data">
/// The content, of at most 1,000,000 bytes. <c>PublishAsync</c> copies it before returning, so you can then reuse the
/// buffer.
/// </param>
/// <param name="ContentType">
/// A type such as <c>application/json</c>, of at most 200 printable ASCII characters. It can be empty.
/// </param>
public readonly record struct NewMessage(ReadOnlyMemory<byte> Data, string ContentType = "")
{
    /// <summary>Gets the headers, or null for none.</summary>
    /// <remarks>
    /// <para>
    /// Names are case-sensitive and follow the rules for the names of topics. The prefix <c>ordo-dead-letter-</c> is
    /// reserved. The limit is 8,192 bytes in UTF-8, where each header counts 32 bytes besides its name and value.
    /// </para>
    /// <para>
    /// The client adds <c>traceparent</c> and <c>tracestate</c> from <see cref="Activity.Current"/>, unless you set
    /// them or they do not fit. A retry with an idempotency key must repeat all other headers.
    /// </para>
    /// </remarks>
    public IReadOnlyDictionary<string, string>? Headers { get; init; }
}

/// <summary>The position of a reader. An offset converts to a cursor.</summary>
/// <param name="Offset">The offset of the next message, or 0 for the oldest retained message.</param>
/// <param name="TopicId">
/// The ID of the topic that the offset belongs to. A topic that is removed and created again gets a new ID, so an old
/// cursor is then rejected. Use 0 to skip this check.
/// </param>
public readonly record struct TopicCursor(long Offset, ulong TopicId = 0)
{
    /// <summary>
    /// Creates a cursor from an offset alone. Such a cursor cannot detect that the topic was recreated.
    /// </summary>
    /// <param name="offset">The offset of the next message.</param>
    /// <returns>The cursor.</returns>
    public static implicit operator TopicCursor(long offset) => FromInt64(offset);

    /// <summary>
    /// Creates a cursor from an offset alone. Such a cursor cannot detect that the topic was recreated.
    /// </summary>
    /// <param name="offset">The offset of the next message.</param>
    /// <returns>The cursor.</returns>
    public static TopicCursor FromInt64(long offset) => new(offset);
}

/// <summary>A message that was read from a topic.</summary>
/// <param name="Offset">The position of the message in its topic.</param>
/// <param name="Data">The content.</param>
/// <param name="ContentType">The type that the publisher specified. It can be empty.</param>
/// <param name="Timestamp">
/// The wall-clock time of the member that accepted the message. Do not use it for ordering.
/// </param>
/// <param name="TopicId">The ID of the topic.</param>
public sealed record TopicMessage(
    long Offset,
    ReadOnlyMemory<byte> Data,
    string ContentType,
    DateTimeOffset Timestamp,
    ulong TopicId
)
{
    internal static readonly IReadOnlyDictionary<string, string> NoHeaders = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>Gets the headers. See <see cref="NewMessage.Headers"/>.</summary>
    public IReadOnlyDictionary<string, string> Headers { get; init; } = NoHeaders;

    /// <summary>Gets the publisher's W3C trace context from the headers, or the default if they lack one.</summary>
    public ActivityContext TraceContext => TraceHeaders.Parse(Headers);

    /// <summary>Gets the ID that acknowledges this message. It is empty unless a consumer has fetched it.</summary>
    public string AckId { get; init; } = "";

    /// <summary>Gets whether replicas skip this message.</summary>
    public bool IsSkipped { get; init; }

    /// <summary>Gets the cursor at which to resume after processing this message.</summary>
    public TopicCursor NextCursor => new(Offset + 1, TopicId);

    /// <summary>Gets the content decoded as UTF-8.</summary>
    public string Text => System.Text.Encoding.UTF8.GetString(Data.Span);
}

/// <summary>
/// Limits how much a topic stores. When the topic exceeds a limit, the cluster deletes its oldest messages. Null means
/// no limit.
/// </summary>
/// <param name="MaxMessages">The maximum number of messages.</param>
/// <param name="MaxBytes">The maximum total size of the messages in bytes. The newest message is always kept.</param>
/// <param name="MaxAge">The maximum age of a message, as measured by the cluster's clock.</param>
/// <param name="RequireCheckpoint">
/// Whether a message is trimmed only after a checkpoint was saved at or after its offset. Replicas need this setting,
/// so that they can always rebuild their state.
/// </param>
public sealed record TopicRetention(
    long? MaxMessages = null,
    long? MaxBytes = null,
    TimeSpan? MaxAge = null,
    bool RequireCheckpoint = false
);

/// <summary>A topic at the time it was read.</summary>
/// <param name="Name">The name of the topic.</param>
/// <param name="Id">The ID, which changes when the topic is recreated.</param>
/// <param name="FirstOffset">
/// The offset of the oldest retained message, or <paramref name="LastOffset"/> + 1 if there is none.
/// </param>
/// <param name="LastOffset">The offset of the last published message, or 0.</param>
/// <param name="SizeInBytes">How much of the cluster's memory budget the topic uses.</param>
/// <param name="Retention">When its messages are trimmed.</param>
/// <param name="CheckpointOffset">The offset of the newest checkpoint, or 0.</param>
/// <param name="ConsumerCount">The number of consumers.</param>
public sealed record TopicInfo(
    string Name,
    ulong Id,
    long FirstOffset,
    long LastOffset,
    long SizeInBytes,
    TopicRetention Retention,
    long CheckpointOffset,
    int ConsumerCount
)
{
    /// <summary>Whether <see cref="ITopic.CreateAsync"/> found that the topic already existed.</summary>
    public bool AlreadyExisted { get; init; }
}

/// <summary>An application's saved state after it has applied all messages of a topic up to an offset.</summary>
/// <param name="Offset">The offset of the last message that was applied to the state.</param>
/// <param name="State">The serialized state.</param>
/// <param name="TopicId">The ID of the topic.</param>
public sealed record TopicCheckpoint(long Offset, ReadOnlyMemory<byte> State, ulong TopicId)
{
    /// <summary>Gets the cursor at which to continue reading after loading this checkpoint.</summary>
    public TopicCursor NextCursor => new(Offset + 1, TopicId);
}
