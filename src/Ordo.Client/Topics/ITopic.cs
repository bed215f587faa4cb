namespace Ordo.Client;

/// <summary>
/// Messages in one order for all readers: each has an offset, 1, 2, 3 … without a gap, and can be read again.
/// </summary>
/// <remarks>
/// Calls go on with another member as those of <see cref="ISequence"/> do. The first message creates a topic without
/// limits, unless the client was told that it must exist. There are more ways to publish and to read in
/// <see cref="TopicExtensions"/>.
/// </remarks>
public interface ITopic
{
    /// <summary>Its name.</summary>
    string Name { get; }

    /// <summary>Publishes one message and gives its offset.</summary>
    /// <param name="data">At most 1 000 000 bytes. They are copied before the call returns.</param>
    /// <param name="contentType">
    /// Such as <c>application/json</c>: at most 200 visible ASCII characters; empty when nobody need know.
    /// </param>
    /// <param name="idempotencyKey">
    /// As for ids: the same key gets the same offset from any process, for 7 days; null for none.
    /// </param>
    /// <inheritdoc cref="PublishAsync(IReadOnlyList{NewMessage}, string?, CancellationToken)" path="/exception"/>
    ValueTask<long> PublishAsync(
        ReadOnlyMemory<byte> data,
        string contentType = "",
        string? idempotencyKey = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Appends messages, all or none, one behind the other, and gives their offsets.</summary>
    /// <param name="messages">1 to 1000, of together at most 1 000 000 bytes.</param>
    /// <param name="idempotencyKey">
    /// As for ids: the same key gets the same offsets from any process, for 7 days; null for none.
    /// </param>
    /// <exception cref="ArgumentException">An argument is outside its limits.</exception>
    /// <exception cref="OrdoUnavailableException">Nothing was published.</exception>
    /// <exception cref="OrdoRejectedException">
    /// Nothing was published, and asking again changes nothing: there is no room, …
    /// </exception>
    /// <exception cref="OrdoOutcomeUnknownException">
    /// They may have been published: the time-out passed after the request had left.
    /// </exception>
    /// <exception cref="OperationCanceledException">
    /// The token was cancelled; an <see cref="OrdoCanceledException"/> when the request had left.
    /// </exception>
    ValueTask<IdRange> PublishAsync(
        IReadOnlyList<NewMessage> messages,
        string? idempotencyKey = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>The messages from a place on, and then each new one as it comes; it ends by its token only.</summary>
    /// <remarks>
    /// It goes on with another member when one dies, and waits while there is none. To do what a message says exactly
    /// once, keep <see cref="TopicMessage.NextCursor"/> in the same transaction as its effects, and begin there the next
    /// time.
    /// </remarks>
    /// <param name="from">
    /// Where to begin, at most at the offset of the next message to be published. The default is the first retained
    /// message. A read from the start waits for a topic that does not exist yet, unless the topic must exist.
    /// </param>
    /// <exception cref="OrdoRejectedException">The topic was removed, or it does not exist and must.</exception>
    /// <exception cref="OrdoOffsetOutOfRangeException">
    /// The messages were trimmed, the topic was recreated or restored, or the offset is beyond the end of the topic.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">No member answered in time at the beginning.</exception>
    IAsyncEnumerable<TopicMessage> ReadAsync(TopicCursor from = default, CancellationToken cancellationToken = default);

    /// <summary>Creates the topic; that it is there already with the same limits is no error.</summary>
    /// <param name="retention">What lets its oldest messages go; null for none.</param>
    /// <exception cref="OrdoRejectedException">It has other limits, or there is no room for it.</exception>
    /// <exception cref="OrdoUnavailableException">It was not created.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">It may have been created; asking again is safe.</exception>
    Task<TopicInfo> CreateAsync(TopicRetention? retention = null, CancellationToken cancellationToken = default);

    /// <summary>Gives the topic other limits, which may let messages go at once.</summary>
    /// <exception cref="OrdoRejectedException">There is no such topic.</exception>
    /// <exception cref="OrdoUnavailableException">They were not changed.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">They may have been changed; asking again is safe.</exception>
    Task<TopicInfo> SetRetentionAsync(TopicRetention retention, CancellationToken cancellationToken = default);

    /// <summary>How it stands; null when there is no such topic.</summary>
    /// <exception cref="OrdoUnavailableException">No member answered in time.</exception>
    Task<TopicInfo?> GetAsync(
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    );

    /// <summary>Removes the topic with all that belongs to it. False when there was none.</summary>
    /// <exception cref="OrdoUnavailableException">It was not removed.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">It may have been removed.</exception>
    Task<bool> RemoveAsync(CancellationToken cancellationToken = default);

    /// <summary>Keeps the place of a reader under its name in the cluster.</summary>
    /// <param name="consumer">As a topic's name.</param>
    /// <param name="cursor">Where it goes on, as <see cref="TopicMessage.NextCursor"/> says; 0 forgets the reader.</param>
    /// <param name="allowRewind">Whether it may also go back; else a late confirmation changes nothing.</param>
    /// <exception cref="OrdoRejectedException">There is no such topic, or the offset is beyond its end.</exception>
    /// <exception cref="OrdoUnavailableException">It was not kept.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">It may have been kept; asking again is safe.</exception>
    Task SetConsumerOffsetAsync(
        string consumer,
        TopicCursor cursor,
        bool allowRewind = false,
        CancellationToken cancellationToken = default
    );

    /// <summary>
    /// Lets replicas go on behind a message that they cannot apply. If one has applied it, they differ from then on.
    /// </summary>
    /// <param name="offset">The offset of the message.</param>
    /// <param name="topicId">The ID of the topic that the offset belongs to, or 0 for any topic of this name.</param>
    /// <param name="cancellationToken">Ends the wait. The message may still be skipped.</param>
    /// <exception cref="OrdoRejectedException">There is no such message.</exception>
    /// <exception cref="OrdoUnavailableException">It was not skipped.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">It may have been skipped; asking again is safe.</exception>
    Task SkipAsync(long offset, ulong topicId, CancellationToken cancellationToken = default);

    /// <summary>
    /// Saves a state that stands for all messages up to an offset. The last two stay, and the messages between.
    /// </summary>
    /// <param name="checkpoint">
    /// The state, of at most 64 MiB, and the offset of the last message that it covers. The offset must not be below
    /// that of the newest checkpoint. The topic's ID gets the state rejected if the topic was recreated or restored.
    /// </param>
    /// <param name="cancellationToken">Ends the wait. The checkpoint may still be saved.</param>
    /// <exception cref="OrdoRejectedException">There is a newer one, no such message, or no room.</exception>
    /// <exception cref="OrdoUnavailableException">It was not saved.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">It may have been saved; asking again is safe.</exception>
    Task SaveCheckpointAsync(TopicCheckpoint checkpoint, CancellationToken cancellationToken = default);

    /// <summary>The newest checkpoint; null when there is none.</summary>
    /// <exception cref="OrdoUnavailableException">No member answered in time.</exception>
    Task<TopicCheckpoint?> GetCheckpointAsync(CancellationToken cancellationToken = default);
}

/// <summary>A message to be published.</summary>
/// <param name="Data">At most 1 000 000 bytes. They are copied before the call returns.</param>
/// <param name="ContentType">
/// Such as <c>application/json</c>: at most 200 visible ASCII characters; empty when nobody need know.
/// </param>
public readonly record struct NewMessage(ReadOnlyMemory<byte> Data, string ContentType = "");

/// <summary>
/// Where a reader goes on: <c>ReadAsync(42)</c> begins with offset 42 of whichever topic has the name.
/// </summary>
/// <param name="Offset">The offset of the next message; 0 for the first one that is kept.</param>
/// <param name="TopicId">
/// The id of the topic it belongs to, so that one of the same name created anew is noticed; 0 for any.
/// </param>
public readonly record struct TopicCursor(long Offset, ulong TopicId = 0)
{
    /// <summary>An offset of whichever topic has the name.</summary>
    public static implicit operator TopicCursor(long offset) => FromInt64(offset);

    /// <summary>An offset of whichever topic has the name.</summary>
    public static TopicCursor FromInt64(long offset) => new(offset);
}

/// <summary>One message of a topic.</summary>
/// <param name="Offset">Its place in the topic's one order.</param>
/// <param name="Data">What it says.</param>
/// <param name="ContentType">Of which type it is; empty when nobody said.</param>
/// <param name="Timestamp">For people: what the clock of the member showed that took it.</param>
/// <param name="TopicId">The id of the topic.</param>
public sealed record TopicMessage(
    long Offset,
    ReadOnlyMemory<byte> Data,
    string ContentType,
    DateTimeOffset Timestamp,
    ulong TopicId
)
{
    /// <summary>Whether replicas leave it out.</summary>
    public bool IsSkipped { get; init; }

    /// <summary>Where to go on once it is done with.</summary>
    public TopicCursor NextCursor => new(Offset + 1, TopicId);

    /// <summary>Its data as a text in UTF-8.</summary>
    public string Text => System.Text.Encoding.UTF8.GetString(Data.Span);
}

/// <summary>What lets a topic's oldest messages go; null is no limit.</summary>
/// <param name="MaxMessages">The most messages that are kept.</param>
/// <param name="MaxBytes">The most bytes that they take; the newest message stays all the same.</param>
/// <param name="MaxAge">How long one is kept, in the cluster's own time.</param>
/// <param name="RequireCheckpoint">
/// Whether none goes before a checkpoint covers it, also before there is one: what replicas need.
/// </param>
public sealed record TopicRetention(
    long? MaxMessages = null,
    long? MaxBytes = null,
    TimeSpan? MaxAge = null,
    bool RequireCheckpoint = false
);

/// <summary>A topic as it stood when it was read.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Id">New when a topic of the same name is created again.</param>
/// <param name="FirstOffset">
/// The offset of the first message that is kept; one behind <paramref name="LastOffset"/> when there is none.
/// </param>
/// <param name="LastOffset">The offset given last; 0 when none was.</param>
/// <param name="SizeInBytes">What it takes of the cluster's room for topics.</param>
/// <param name="Retention">What lets its messages go.</param>
/// <param name="CheckpointOffset">The offset of the newest checkpoint; 0 when there is none.</param>
/// <param name="ConsumerOffsets">The offsets that readers with a name read next.</param>
public sealed record TopicInfo(
    string Name,
    ulong Id,
    long FirstOffset,
    long LastOffset,
    long SizeInBytes,
    TopicRetention Retention,
    long CheckpointOffset,
    IReadOnlyDictionary<string, long> ConsumerOffsets
);

/// <summary>A state that stands for all messages up to an offset.</summary>
/// <param name="Offset">The offset of the last message that the state covers.</param>
/// <param name="State">What was saved.</param>
/// <param name="TopicId">The id of the topic.</param>
public sealed record TopicCheckpoint(long Offset, ReadOnlyMemory<byte> State, ulong TopicId)
{
    /// <summary>Where to read on from this state.</summary>
    public TopicCursor NextCursor => new(Offset + 1, TopicId);
}
