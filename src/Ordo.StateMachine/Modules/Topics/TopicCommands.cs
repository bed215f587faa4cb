using System;
using System.Collections.Generic;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The data of a message and its media type (RFC 9110, section 8.3), which is empty if unspecified.</summary>
public readonly record struct MessageContent(ReadOnlyMemory<byte> Data, string ContentType = "");

/// <summary>A command on one topic.</summary>
public abstract record TopicCommand(string TopicName) : Command
{
    public override string TargetName => TopicName;
}

/// <summary>
/// Appends messages to a topic at consecutive offsets. The command appends either all messages or none.
/// </summary>
/// <remarks>The payload of a success is <see cref="PublishedOffsets"/>.</remarks>
/// <param name="ExpectedOffset">
/// The offset that the first message must get, or null to accept any offset. If the message would get a different
/// offset, the command is rejected with <see cref="CommandStatus.OffsetMismatch"/>. A retry with the same idempotency
/// key skips this check and gets the stored result.
/// </param>
public sealed record PublishCommand(
    string TopicName,
    IReadOnlyList<MessageContent> Messages,
    bool CreateIfMissing = true,
    string? IdempotencyKey = null,
    long? ExpectedOffset = null
) : TopicCommand(TopicName)
{
    internal static CommandDefinition<PublishCommand> Definition { get; } =
        new(kind: 48, Permission.Write, static (name, ref reader) => PublishFields.Read(ref reader).ToCommand(name))
        {
            ValidateInPlace = PublishFields.IsValid,
            NotifiesAllMembers = true,
        };

    public override string? Validate() =>
        TopicRules.ValidateName(TopicName)
        ?? (IdempotencyKey is null ? null : IdempotencyKeyRules.Validate(IdempotencyKey))
        ?? (
            Messages.Count is >= 1 and <= TopicRules.MaxMessagesPerPublish
                ? null
                : $"A batch must have 1 to {TopicRules.MaxMessagesPerPublish} messages, not {Messages.Count}."
        )
        ?? (ExpectedOffset is { } expected ? TopicRules.ValidateOffset(expected) : null)
        ?? ValidateMessages();

    public override IEnumerable<(string Name, object Value)> DescribeFields()
    {
        yield return ("bytes", PayloadSizeBytes);
        yield return ("messages", (long)Messages.Count);
        if (ExpectedOffset is { } expected)
        {
            yield return ("expectOffset", expected);
        }
    }

    public override long EstimateWork(IStateView state)
    {
        long bytes = 0;
        for (var i = 0; i < Messages.Count; i++)
        {
            bytes += Messages[i].Data.Length + Messages[i].ContentType.Length;
        }

        return CommandWork.Simple + (CommandWork.PerItem * Messages.Count) + CommandWork.ForPayload(bytes);
    }

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarUInt64((ulong)(ExpectedOffset ?? 0));
        WriteFingerprintedFields(writer);
    }

    /// <summary>Writes the fields that a retry with the same idempotency key must repeat.</summary>
    internal void WriteFingerprintedFields(ByteWriter writer)
    {
        writer.WriteBool(CreateIfMissing);
        writer.WriteString(IdempotencyKey ?? "");
        writer.WriteVarUInt64((ulong)Messages.Count);
        foreach (var message in Messages)
        {
            writer.WriteString(message.ContentType);
            writer.WriteLengthPrefixedBytes(message.Data.Span);
        }
    }

    public override long PayloadSizeBytes
    {
        get
        {
            long total = 0;
            for (var i = 0; i < Messages.Count; i++)
            {
                total += Messages[i].Data.Length;
            }

            return total;
        }
    }

    private string? ValidateMessages()
    {
        long bytes = 0;
        foreach (var message in Messages)
        {
            if (
                (
                    TopicRules.ValidateContentType(message.ContentType)
                    ?? TopicRules.ValidateMessageSize(message.Data.Length)
                ) is
                { } error
            )
            {
                return error;
            }

            bytes += message.Data.Length + message.ContentType.Length;
        }

        return bytes <= TopicRules.MaxMessageBytes + 1000
            ? null
            : $"The messages of a batch must be at most {TopicRules.MaxMessageBytes} bytes in total, not {bytes}.";
    }
}

/// <summary>
/// Creates a topic or confirms that it exists. With <paramref name="IsUpdate"/>, changes its retention.
/// </summary>
/// <remarks>
/// The write permission is enough to confirm an existing topic, or to create a topic with
/// <see cref="TopicRetention.RequireCheckpoint"/>. Creating any other topic or changing the retention requires the
/// admin permission. The payload of a success is <see cref="ConfiguredTopic"/>.
/// </remarks>
public sealed record SetTopicCommand(string TopicName, TopicRetention Retention, bool IsUpdate = false)
    : TopicCommand(TopicName)
{
    internal static CommandDefinition<SetTopicCommand> Definition { get; } =
        new(kind: 49, Permission.Write, static (name, ref reader) =>
            new(
                name,
                IsUpdate: reader.ReadBool(),
                Retention: new TopicRetention(
                    (long)reader.ReadVarUInt64(),
                    (long)reader.ReadVarUInt64(),
                    (long)reader.ReadVarUInt64(),
                    reader.ReadBool()
                )
            )
        );

    // Retention needs an admin, because it can delete messages. The topic of a replica is an exception, because it
    // deletes only messages that a checkpoint covers. A writer can already save checkpoints and create topics.
    public override (Permission Permission, string Name)? ExtraPermission =>
        IsUpdate || !Retention.RequireCheckpoint ? (Permission.Admin, TopicName) : null;

    public override bool OnlyConfirms(IStateView state) => !IsUpdate && state.Topics.Contains(TopicName);

    public override string? Validate() => TopicRules.ValidateName(TopicName) ?? Retention.Validate();

    public override long EstimateWork(IStateView state) => IsUpdate ? CommandWork.Moderate : CommandWork.IndexChange;

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteBool(IsUpdate);
        writer.WriteVarUInt64((ulong)Retention.MaxMessages);
        writer.WriteVarUInt64((ulong)Retention.MaxBytes);
        writer.WriteVarUInt64((ulong)Retention.MaxAgeMs);
        writer.WriteBool(Retention.RequireCheckpoint);
    }
}

/// <summary>Changes some retention limits of a topic. A limit that is null keeps its value.</summary>
public sealed record UpdateRetentionCommand(
    string TopicName,
    long? MaxMessages = null,
    long? MaxBytes = null,
    long? MaxAgeMs = null,
    bool? RequireCheckpoint = null
) : TopicCommand(TopicName)
{
    internal static CommandDefinition<UpdateRetentionCommand> Definition { get; } =
        new(kind: 56, Permission.Admin, static (name, ref reader) =>
            new(
                name,
                ReadLimit(ref reader),
                ReadLimit(ref reader),
                ReadLimit(ref reader),
                reader.ReadBool() ? reader.ReadBool() : null
            )
        );

    public override string? Validate() => TopicRules.ValidateName(TopicName) ?? ApplyTo(default).Validate();

    internal TopicRetention ApplyTo(TopicRetention current) =>
        new(
            MaxMessages ?? current.MaxMessages,
            MaxBytes ?? current.MaxBytes,
            MaxAgeMs ?? current.MaxAgeMs,
            RequireCheckpoint ?? current.RequireCheckpoint
        );

    public override long EstimateWork(IStateView state) => CommandWork.Moderate;

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        WriteLimit(writer, MaxMessages);
        WriteLimit(writer, MaxBytes);
        WriteLimit(writer, MaxAgeMs);
        writer.WriteBool(RequireCheckpoint.HasValue);
        if (RequireCheckpoint is { } isRequired)
        {
            writer.WriteBool(isRequired);
        }
    }

    private static long? ReadLimit(ref ByteReader reader) => reader.ReadBool() ? (long)reader.ReadVarUInt64() : null;

    private static void WriteLimit(ByteWriter writer, long? limit)
    {
        writer.WriteBool(limit.HasValue);
        if (limit is { } value)
        {
            writer.WriteVarUInt64((ulong)value);
        }
    }
}

/// <summary>Removes a topic with its messages, consumers, checkpoints and idempotency keys.</summary>
public sealed record RemoveTopicCommand(string TopicName) : TopicCommand(TopicName)
{
    internal static CommandDefinition<RemoveTopicCommand> Definition { get; } =
        new(kind: 50, Permission.Admin, static (name, ref _) => new(name));

    public override string? Validate() => TopicRules.ValidateName(TopicName);

    internal override CommandDefinition GetDefinition() => Definition;
}

/// <summary>Trims the messages before an offset, except those that replicas still need.</summary>
/// <param name="TopicId">The ID of the topic that the offset belongs to, or 0 for whichever topic has the name.</param>
public sealed record TrimTopicCommand(string TopicName, long BeforeOffset, ulong TopicId = 0) : TopicCommand(TopicName)
{
    internal static CommandDefinition<TrimTopicCommand> Definition { get; } =
        new(kind: 55, Permission.Admin, static (name, ref reader) =>
            new(name, (long)reader.ReadVarUInt64(), reader.ReadVarUInt64())
        );

    public override string? Validate() => TopicRules.ValidateName(TopicName) ?? TopicRules.ValidateOffset(BeforeOffset);

    public override IEnumerable<(string Name, object Value)> DescribeFields() => [("before", BeforeOffset)];

    public override long EstimateWork(IStateView state) => CommandWork.Moderate;

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarUInt64((ulong)BeforeOffset);
        writer.WriteVarUInt64(TopicId);
    }
}

/// <summary>Stores the offset that a consumer reads next. Pass the offset 0 to remove the consumer.</summary>
/// <param name="AllowRewind">
/// Whether the stored offset may decrease. Acknowledgments pass false, so that a late acknowledgment cannot move the
/// consumer back.
/// </param>
/// <param name="TopicId">The ID of the topic that the offset belongs to, or 0 for whichever topic has the name.</param>
public sealed record SetConsumerOffsetCommand(
    string TopicName,
    string ConsumerName,
    long NextOffset,
    bool AllowRewind = false,
    ulong TopicId = 0
) : TopicCommand(TopicName)
{
    internal static CommandDefinition<SetConsumerOffsetCommand> Definition { get; } =
        new(kind: 51, Permission.Read, static (name, ref reader) =>
            new(name, reader.ReadString(), (long)reader.ReadVarUInt64(), reader.ReadBool(), reader.ReadVarUInt64())
        );

    public override (Permission Permission, string Name)? ExtraPermission =>
        ConsumerAccess.GetRequiredPermission(TopicName, ConsumerName);

    public override string? Validate() =>
        TopicRules.ValidateName(TopicName)
        ?? TopicRules.ValidateConsumerName(ConsumerName)
        ?? (NextOffset == 0 ? null : TopicRules.ValidateOffset(NextOffset));

    public override long EstimateWork(IStateView state) => CommandWork.Simple;

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteString(ConsumerName);
        writer.WriteVarUInt64((ulong)NextOffset);
        writer.WriteBool(AllowRewind);
        writer.WriteVarUInt64(TopicId);
    }
}

/// <summary>Marks a message so that replicas skip it. Use this for a message that replicas fail to apply.</summary>
/// <param name="TopicId">The ID of the topic that the offset belongs to, or 0 for whichever topic has the name.</param>
public sealed record SkipMessageCommand(string TopicName, long Offset, ulong TopicId = 0) : TopicCommand(TopicName)
{
    internal static CommandDefinition<SkipMessageCommand> Definition { get; } =
        new(kind: 52, Permission.Admin, static (name, ref reader) =>
            new(name, (long)reader.ReadVarUInt64(), reader.ReadVarUInt64())
        );

    public override string? Validate() => TopicRules.ValidateName(TopicName) ?? TopicRules.ValidateOffset(Offset);

    public override long EstimateWork(IStateView state) => CommandWork.IndexChange;

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarUInt64((ulong)Offset);
        writer.WriteVarUInt64(TopicId);
    }
}

/// <summary>Uploads one part of a checkpoint. Part 0 starts a new upload, and replaces an unfinished one.</summary>
public sealed record CheckpointPartCommand(string TopicName, ulong UploadId, int PartIndex, ReadOnlyMemory<byte> Data)
    : TopicCommand(TopicName)
{
    internal static CommandDefinition<CheckpointPartCommand> Definition { get; } =
        new(kind: 53, Permission.Write, static (name, ref reader) =>
            new(
                name,
                reader.ReadUInt64(),
                reader.ReadBoundedVarInt32(int.MaxValue),
                reader.ReadLengthPrefixedBytes().ToArray()
            )
        );

    public override long PayloadSizeBytes => Data.Length;

    public override IEnumerable<(string Name, object Value)> DescribeFields() => [("bytes", PayloadSizeBytes)];

    public override string? Validate() =>
        TopicRules.ValidateName(TopicName)
        ?? (
            PartIndex >= 0 && Data.Length <= TopicRules.MaxCheckpointPartBytes
                ? null
                : $"A checkpoint is uploaded in parts. Each part must have an index of 0 or more, and a size of "
                    + $"at most {TopicRules.MaxCheckpointPartBytes} bytes."
        );

    public override long EstimateWork(IStateView state) => CommandWork.Moderate + CommandWork.ForPayload(Data.Length);

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteUInt64(UploadId);
        writer.WriteVarUInt64((ulong)PartIndex);
        writer.WriteLengthPrefixedBytes(Data.Span);
    }
}

/// <summary>
/// Turns the uploaded parts into a checkpoint, which is an application's state after all messages up to an offset.
/// </summary>
/// <param name="TopicId">
/// The ID of the topic that the state was built from, or 0 for whichever topic has the name.
/// </param>
public sealed record SealCheckpointCommand(
    string TopicName,
    ulong UploadId,
    int PartCount,
    long LastCoveredOffset,
    ulong TopicId = 0
) : TopicCommand(TopicName)
{
    internal static CommandDefinition<SealCheckpointCommand> Definition { get; } =
        new(kind: 54, Permission.Write, static (name, ref reader) =>
            new(
                name,
                reader.ReadUInt64(),
                reader.ReadBoundedVarInt32(int.MaxValue),
                (long)reader.ReadVarUInt64(),
                reader.ReadVarUInt64()
            )
        );

    public override string? Validate() =>
        TopicRules.ValidateName(TopicName)
        ?? (PartCount >= 1 ? null : "A checkpoint is uploaded in parts. The part count must be at least 1.")
        ?? TopicRules.ValidateOffset(LastCoveredOffset);

    public override long EstimateWork(IStateView state) => CommandWork.Moderate;

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteUInt64(UploadId);
        writer.WriteVarUInt64((ulong)PartCount);
        writer.WriteVarUInt64((ulong)LastCoveredOffset);
        writer.WriteVarUInt64(TopicId);
    }
}

/// <summary>
/// The fields of a <see cref="PublishCommand"/>, read directly from the encoded bytes without allocating.
/// </summary>
internal readonly ref struct PublishFields
{
    /// <summary>The offset that the first message must get, or 0 for any.</summary>
    public long ExpectedOffset { get; private init; }

    /// <summary>The bytes that <see cref="PublishCommand.WriteFingerprintedFields"/> wrote.</summary>
    public ReadOnlySpan<byte> FingerprintedFields { get; private init; }

    public bool CreateIfMissing { get; private init; }

    /// <summary>The idempotency key of the request, or empty if the request has none.</summary>
    public ReadOnlySpan<byte> IdempotencyKey { get; private init; }

    public int MessageCount { get; private init; }

    /// <summary>The encoded messages. Read them with <see cref="ReadMessage"/>.</summary>
    public ReadOnlySpan<byte> Payload { get; private init; }

    public static PublishFields Read(scoped ref ByteReader reader)
    {
        var expectedOffset = (long)reader.ReadVarUInt64();
        var lookahead = reader;
        return new PublishFields
        {
            ExpectedOffset = expectedOffset,
            FingerprintedFields = lookahead.ReadBytes(lookahead.RemainingBytes),
            CreateIfMissing = reader.ReadBool(),
            IdempotencyKey = reader.ReadLengthPrefixedBytes(),
            MessageCount = reader.ReadBoundedVarInt32(TopicRules.MaxMessagesPerPublish),
            Payload = reader.ReadBytes(reader.RemainingBytes),
        };
    }

    public static void ReadMessage(
        scoped ref ByteReader reader,
        out ReadOnlySpan<byte> type,
        out ReadOnlySpan<byte> data
    )
    {
        type = reader.ReadLengthPrefixedBytes();
        data = reader.ReadLengthPrefixedBytes();
        if (!TopicRules.IsValidContentType(type) || data.Length > TopicRules.MaxMessageBytes)
        {
            reader.MarkFailed();
        }
    }

    public static bool IsValid(ReadOnlySpan<byte> name, ReadOnlySpan<byte> fields)
    {
        var reader = new ByteReader(fields);
        var request = Read(ref reader);
        var messages = new ByteReader(request.Payload);
        for (var remaining = request.MessageCount; remaining > 0; remaining--)
        {
            ReadMessage(ref messages, out _, out _);
        }

        return reader.IsFullyConsumed
            && messages.IsFullyConsumed
            && ResourceNameRules.IsValid(name)
            && request is { ExpectedOffset: >= 0, MessageCount: > 0 }
            && (request.IdempotencyKey.IsEmpty || IdempotencyKeyRules.IsValid(request.IdempotencyKey));
    }

    public PublishCommand ToCommand(string name)
    {
        var messages = new MessageContent[MessageCount];
        var reader = new ByteReader(Payload);
        for (var index = 0; index < messages.Length; index++)
        {
            ReadMessage(ref reader, out var type, out var data);
            messages[index] = new MessageContent(data.ToArray(), Encoding.ASCII.GetString(type));
        }

        var key = IdempotencyKey.IsEmpty ? null : Encoding.ASCII.GetString(IdempotencyKey);
        return new PublishCommand(name, messages, CreateIfMissing, key, ExpectedOffset == 0 ? null : ExpectedOffset);
    }
}
