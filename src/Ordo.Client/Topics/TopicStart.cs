using Google.Protobuf.WellKnownTypes;

namespace Ordo.Client;

/// <summary>
/// Where a read or a consumer starts. An offset or a <see cref="TopicCursor"/> converts to it, so <c>ReadAsync(42)</c>
/// starts at offset 42. The default is <see cref="Oldest"/>.
/// </summary>
public readonly record struct TopicStart
{
    /// <summary>Gets the start at the oldest retained message.</summary>
    public static TopicStart Oldest => default;

    /// <summary>Gets the start after the newest message, from which only later messages are read.</summary>
    public static TopicStart End => Last(0);

    /// <summary>Gets the cursor, or null if the cluster determines the offset from a count or a time.</summary>
    public TopicCursor? Cursor => LastCount is null && SinceTime is null ? AtCursor : null;

    private TopicCursor AtCursor { get; init; }

    private long? LastCount { get; init; }

    private DateTimeOffset? SinceTime { get; init; }

    /// <inheritdoc cref="FromInt64"/>
    public static implicit operator TopicStart(long offset) => FromInt64(offset);

    /// <inheritdoc cref="FromTopicCursor"/>
    public static implicit operator TopicStart(TopicCursor cursor) => FromTopicCursor(cursor);

    /// <summary>Starts at an offset. Unlike a cursor, an offset cannot detect that the topic was recreated.</summary>
    /// <param name="offset">The offset. If the last message has offset 10, you can start at 11 but no later.</param>
    /// <returns>The start.</returns>
    public static TopicStart FromInt64(long offset) => FromTopicCursor(new TopicCursor(offset));

    /// <summary>Starts at a cursor.</summary>
    /// <param name="cursor">The cursor, such as <see cref="TopicMessage.NextCursor"/>.</param>
    /// <returns>The start.</returns>
    public static TopicStart FromTopicCursor(TopicCursor cursor) => new() { AtCursor = cursor };

    /// <summary>Starts with the newest messages, or with all retained messages if there are fewer.</summary>
    /// <param name="count">The number of messages, at least 0.</param>
    /// <returns>The start.</returns>
    /// <exception cref="ArgumentOutOfRangeException">The count is negative.</exception>
    public static TopicStart Last(long count)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(count);
        return new TopicStart { LastCount = count };
    }

    /// <summary>
    /// Starts with the first retained message that was published at or after a time, or else at the end.
    /// </summary>
    /// <param name="time">The time. It is compared with the wall clocks of the members, in milliseconds.</param>
    /// <returns>The start.</returns>
    public static TopicStart Since(DateTimeOffset time) => new() { SinceTime = time };

    /// <param name="paramName">The parameter to name if the offset is invalid.</param>
    internal Protocol.V1.TopicStart ToProto(string paramName)
    {
        ClientLimits.CheckOffset(AtCursor.Offset, min: 0, paramName);
        Protocol.V1.TopicStart start = this switch
        {
            { LastCount: { } count } => new() { Last = count },
            { SinceTime: { } time } => new() { Since = Timestamp.FromDateTimeOffset(time) },
            { AtCursor.Offset: 0 } => new() { Oldest = true },
            _ => new() { Offset = AtCursor.Offset },
        };
        if (AtCursor.TopicId is { } topicId)
        {
            start.TopicId = (ulong)topicId;
        }

        return start;
    }
}
