using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>What the cluster stores about a consumer. Its size does not depend on the number of messages.</summary>
/// <param name="OwnerUserId">The user whose quota the consumer counts against, or 0.</param>
/// <param name="Cursor">The position in the consumer's own topic.</param>
internal sealed record ConsumerState(string Name, ulong OwnerUserId, ConsumerCursor Cursor) : IStateRecord
{
    /// <summary>The recorded attempts to handle <see cref="AttemptedMessage"/>.</summary>
    public DeliveryAttempts Attempts { get; init; } = DeliveryAttempts.None;

    /// <summary>The message that was next when the attempts were recorded. It may have been discarded since.</summary>
    public AckId AttemptedMessage { get; init; }

    /// <summary>The dead letters that await a replay, or null if the consumer has never had one.</summary>
    public DeadLetterBacklog? DeadLetters { get; init; }

    /// <summary>
    /// The latest replay, or null. It is kept when it ends, so that its last acknowledgment can be retried.
    /// </summary>
    public DeadLetterReplay? Replay { get; init; }

    /// <summary>Reads a snapshot record without its kind.</summary>
    public static ConsumerState Read(ref ByteReader reader)
    {
        var consumer = new ConsumerState(reader.ReadString(), reader.ReadVarUInt64(), ConsumerCursor.Read(ref reader))
        {
            Attempts = DeliveryAttempts.Read(ref reader),
            AttemptedMessage = AckId.Read(ref reader),
            DeadLetters = reader.ReadBool() ? DeadLetterBacklog.Read(ref reader) : null,
            Replay = reader.ReadBool() ? DeadLetterReplay.Read(ref reader) : null,
        };
        if (reader.RemainingBytes == 0 || consumer is not { DeadLetters: { } backlog, Replay: { } replay })
        {
            return consumer;
        }

        consumer = consumer with
        {
            DeadLetters = backlog with { Gap = OffsetSpan.ReadOptional(ref reader) },
            Replay = replay with { Gap = OffsetSpan.ReadOptional(ref reader) },
        };
        if (!consumer.HasGap)
        {
            reader.MarkFailed();
        }

        return consumer;
    }

    public bool IsValid =>
        (TopicRules.ValidateConsumerName(Name) ?? Attempts.Validate()) is null
        && Cursor.NextOffset > 0
        && DeadLetters is null or { FirstOffset: > 0, Count: >= 0 and <= StateSnapshot.MaxCounter }
        && Replay is null or { Cursor.NextOffset: > 0, Count: >= 0 and <= StateSnapshot.MaxCounter }
        && IsValidGap(DeadLetters?.Gap)
        && IsValidGap(Replay?.Gap);

    /// <summary>Only a replay from an offset leaves a gap, and only from feature level 2.</summary>
    private bool HasGap => DeadLetters?.Gap is not null || Replay?.Gap is not null;

    public Charge Charge => new(QuotaResource.Consumers, OwnerUserId, TopicFootprint.ForConsumer(Name.Length));

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)TopicRecordKind.Consumer);
        writer.WriteString(Name);
        writer.WriteVarUInt64(OwnerUserId);
        Cursor.WriteTo(writer);
        Attempts.WriteTo(writer);
        AttemptedMessage.WriteTo(writer);
        writer.WriteBool(DeadLetters is not null);
        DeadLetters?.WriteTo(writer);
        writer.WriteBool(Replay is not null);
        Replay?.WriteTo(writer);
        if (HasGap)
        {
            OffsetSpan.WriteOptional(writer, DeadLetters?.Gap);
            OffsetSpan.WriteOptional(writer, Replay?.Gap);
        }
    }

    /// <summary>Returns the state after a message and all earlier ones of the same cursor were processed.</summary>
    public ConsumerState AdvancePast(AckId ackId)
    {
        var cursor = new ConsumerCursor(ackId.Epoch, ackId.Offset + 1);
        var reset = this with { Attempts = DeliveryAttempts.None };
        if (ackId.Epoch == Cursor.Epoch)
        {
            return reset with { Cursor = cursor };
        }

        return reset with
        {
            Replay = Replay! with { Cursor = cursor },
        };
    }

    private static bool IsValidGap(OffsetSpan? gap) => gap is null || (gap.Start > 0 && gap.End > gap.Start);
}

/// <summary>A position that acknowledgments advance.</summary>
/// <param name="Epoch">
/// Changes whenever anything other than an acknowledgment sets the position. An acknowledgment names the epoch in which
/// its message was read, so it cannot undo a move, or apply to a recreated or restored consumer.
/// </param>
/// <param name="NextOffset">The offset of the first message that has not been acknowledged.</param>
internal readonly record struct ConsumerCursor(ulong Epoch, long NextOffset)
{
    /// <summary>Begins a new epoch. Like a topic ID, it differs even from those of a reinitialized cluster.</summary>
    public static ConsumerCursor StartAt(long offset, CommandContext context) =>
        new(TopicIds.Create(context.LogPosition, context.WallClockMs), offset);

    public static ConsumerCursor Read(ref ByteReader reader) => new(reader.ReadVarUInt64(), reader.ReadVarInt64());

    /// <summary>Derives a new epoch from the old one, so that the two cursors of a consumer remain distinct.</summary>
    public ConsumerCursor AfterRestore(CommandContext context) =>
        new(TopicIds.Create(Epoch + context.LogPosition, context.WallClockMs), NextOffset);

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteVarUInt64(Epoch);
        writer.WriteVarInt64(NextOffset);
    }
}

/// <summary>Refers to one topic, and not to a later topic with the same name.</summary>
internal readonly record struct TopicReference(string Name, ulong Id)
{
    public static TopicReference Read(ref ByteReader reader) => new(reader.ReadString(), reader.ReadVarUInt64());

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteString(Name);
        writer.WriteVarUInt64(Id);
    }
}

/// <summary>The dead letters of a consumer that no replay has covered yet.</summary>
/// <param name="FirstOffset">Where the first of them is. Other messages can lie between them.</param>
internal sealed record DeadLetterBacklog(TopicReference Topic, long FirstOffset, long Count)
{
    /// <summary>What a replay from an offset has covered, while earlier dead letters stayed in the backlog.</summary>
    public OffsetSpan? Gap { get; init; }

    public static DeadLetterBacklog Read(ref ByteReader reader) =>
        new(TopicReference.Read(ref reader), reader.ReadVarInt64(), reader.ReadVarInt64());

    public void WriteTo(ByteWriter writer)
    {
        Topic.WriteTo(writer);
        writer.WriteVarInt64(FirstOffset);
        writer.WriteVarInt64(Count);
    }
}

/// <summary>A range of a dead-letter topic, from which a consumer receives its own dead letters again.</summary>
/// <param name="EndOffset">
/// The end of the topic when the replay began. A message that fails again is appended after it, so the replay ends.
/// </param>
/// <param name="Count">How many dead letters the consumer had when the replay began.</param>
internal sealed record DeadLetterReplay(TopicReference Topic, ConsumerCursor Cursor, long EndOffset, long Count)
{
    /// <summary>What this replay passes over, because an earlier one has covered it.</summary>
    public OffsetSpan? Gap { get; init; }

    public static DeadLetterReplay Read(ref ByteReader reader) =>
        new(
            TopicReference.Read(ref reader),
            ConsumerCursor.Read(ref reader),
            reader.ReadVarInt64(),
            reader.ReadVarInt64()
        );

    public long SkipGap(long offset) => Gap is { } gap && offset >= gap.Start && offset < gap.End ? gap.End : offset;

    /// <summary>Returns where a page that starts at an offset must end.</summary>
    public long GetPageEnd(long offset) => Gap is { } gap && offset < gap.Start ? gap.Start : EndOffset;

    public void WriteTo(ByteWriter writer)
    {
        Topic.WriteTo(writer);
        Cursor.WriteTo(writer);
        writer.WriteVarInt64(EndOffset);
        writer.WriteVarInt64(Count);
    }
}
