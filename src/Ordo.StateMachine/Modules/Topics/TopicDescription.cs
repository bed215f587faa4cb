using System;
using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>A topic as it stands.</summary>
/// <param name="Id">New when a topic of the same name is created again.</param>
/// <param name="FirstRetainedOffset">The offset of the first message that is kept; one behind the last when there is none.</param>
/// <param name="LastOffset">The offset given last; 0 when none was.</param>
/// <param name="SizeBytes">What it takes of the room of all topics.</param>
/// <param name="CheckpointOffset">
/// The offset up to which the newest checkpoint stands for all messages; 0 when there is none.
/// </param>
public sealed record TopicDescription(
    string Name,
    ulong Id,
    long FirstRetainedOffset,
    long LastOffset,
    long SizeBytes,
    TopicRetention Retention,
    long CheckpointOffset,
    IReadOnlyDictionary<string, long> NextOffsetByConsumer
);

/// <summary>Where a reader goes on (INVARIANTS 19).</summary>
/// <param name="TopicId">The topic that the offset belongs to; 0 for whichever has the name.</param>
/// <param name="NextOffset">The offset; 0 for the first message that is kept.</param>
public readonly record struct TopicCursor(ulong TopicId, long NextOffset)
{
    /// <summary>Whether this is the start of whichever topic has the name, even of one that is created later.</summary>
    public bool IsAtStartWithoutTopicId => TopicId == 0 && NextOffset <= 1;
}

/// <summary>What a read of a topic found: messages in a row, or why there are none.</summary>
public sealed record TopicPage(TopicPageKind Kind, ulong TopicId, IReadOnlyList<StoredMessage> Messages)
{
    /// <summary>
    /// Where to go on. When the history is gone: behind the newest checkpoint, or at the first message that is kept.
    /// </summary>
    public TopicCursor NextCursor { get; init; }

    /// <summary>When the history is gone: the offset of the newest checkpoint; 0 when there is none.</summary>
    public long CheckpointOffset { get; init; }

    /// <summary>When the history is gone: what is wrong with the cursor.</summary>
    public CursorError CursorError { get; init; }
}

/// <summary>Why a read cannot continue at a cursor.</summary>
public enum CursorError
{
    None,

    /// <summary>Retention has trimmed the message.</summary>
    Trimmed,

    /// <summary>The cursor has another topic ID, because the topic was recreated or restored.</summary>
    TopicIdMismatch,

    /// <summary>The cursor is past messages that do not exist. Waiting there would skip them.</summary>
    BeyondEnd,

    /// <summary>
    /// A consumer that the topic does not know has sent a plain offset, which may be from its predecessor.
    /// </summary>
    UnknownConsumer,
}

public enum TopicPageKind
{
    Messages,

    /// <summary>There is no such topic.</summary>
    TopicNotFound,

    /// <summary>The read cannot continue at this cursor. <see cref="TopicPage.CursorError"/> says why.</summary>
    OffsetOutOfRange,
}

/// <summary>A checkpoint to load, in its parts.</summary>
public sealed record TopicCheckpoint(ulong TopicId, long LastCoveredOffset, IReadOnlyList<ReadOnlyMemory<byte>> Parts);
